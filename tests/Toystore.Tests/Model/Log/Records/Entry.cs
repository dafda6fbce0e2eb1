using Toystore.Core.Versions;

namespace Toystore.Tests.Model.Log.Records;

/// <summary>An entry of the log.</summary>
internal abstract record Entry
{
    /// <summary>The writes of one operation.</summary>
    public sealed record Effects(List<Effect> Writes) : Entry;

    /// <summary>The records for all effects since the previous ones, and for the containers that came from outside the log.</summary>
    public sealed record Records(int Number, Dictionary<Name, Container> Containers) : Entry;
}

/// <summary>The write of one record. Only the base of a record's first effect in an interval is used.</summary>
internal sealed record Effect(Name Name, Container Base, Sibling Version);
