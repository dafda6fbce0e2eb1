namespace Toystore.Commands.Streams;

/// <summary>The texts of errors that several commands for consumer groups share, in the words of Redis.</summary>
internal static class GroupErrors
{
    /// <summary>Returns the error of a command that reads or claims, for the key and the group at two indexes.</summary>
    public static string NoKeyOrGroup(Words request, int key, int group) =>
        $"NOGROUP No such key '{Shown(request, key)}' or consumer group '{Shown(request, group)}'";

    /// <summary>Returns the error of a request <c>command subcommand key group</c> whose stream lacks the group.</summary>
    public static string NoGroup(Words request) =>
        $"NOGROUP No such consumer group '{Shown(request, 3)}' for key name '{Shown(request, 2)}'";

    /// <summary>Returns the error of a subcommand whose options are wrong.</summary>
    public static string WrongOptions(Words request) =>
        $"ERR unknown subcommand or wrong number of arguments for '{Shown(request, 1)}'. Try {request.Text(0).ToUpperInvariant()} HELP.";

    /// <summary>Returns a word as a part of an error: on a single line, and up to its first zero.</summary>
    public static string Shown(Words request, int index) => request.Text(index).Split('\0', 2)[0].Replace('\r', ' ').Replace('\n', ' ');
}
