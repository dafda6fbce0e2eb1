namespace Toystore.Commands;

/// <summary>The version of Redis that Toystore announces. Clients choose their commands by it.</summary>
internal static class RedisVersion
{
    /// <summary>The version as <c>INFO</c> and <c>HELLO</c> show it.</summary>
    public const string Text = "8.4.0";

    /// <summary>The version as scripts get it, a byte for each part.</summary>
    public const int Number = 0x08_04_00;
}
