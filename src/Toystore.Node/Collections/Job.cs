using Toystore.Core;
using Toystore.Node.Commands;

namespace Toystore.Node.Collections;

/// <summary>One command, or the commands of a transaction, to be run as one step at the first owner of a slot.</summary>
/// <param name="Commands">The commands, each of <see cref="StoreCommands"/> and with a valid number of words.</param>
internal sealed record Job(IReadOnlyList<WordList> Commands)
{
    /// <summary>True for a transaction. Its reply is an array, or a null if a watched key has changed.</summary>
    public bool IsTransaction { get; init; }

    /// <summary>The keys that must still have these versions (<see cref="OpenKey.Version"/>).</summary>
    public IReadOnlyList<(Key Key, long Version)> Watched { get; init; } = [];

    /// <summary>Copies of the keys of other slots that the command reads, as <see cref="NodeCommands.Dump"/> has given them.</summary>
    public IReadOnlyList<(Key Key, Reply Dump)> Foreign { get; init; } = [];

    /// <summary>True if the job may change keys.</summary>
    public bool IsWrite => Commands.Any(static request => CommandOf(request).IsWrite);

    /// <summary>True if the job needs strict quorums, and the one owner that all such jobs go to.</summary>
    public bool IsStep => Watched.Count > 0 || Commands.Any(static request => CommandOf(request).IsStep(request));

    /// <summary>True if the job may use keys of its own slot only.</summary>
    public bool IsOfOneSlot => IsTransaction || CommandOf(Commands[0]).IsOfOneSlot;

    /// <summary>The length of all words, in bytes.</summary>
    public long Bytes => Commands.Sum(static request => request.All.Sum(static word => (long)word.Length));

    /// <summary>Returns the command that a request of a job asks for.</summary>
    public static StoreCommand CommandOf(Words request) => StoreCommands.Find(request.Word(0))!;

    /// <summary>Returns the keys that the job names. Words that are no valid keys are left to their commands.</summary>
    public List<Key> Keys()
    {
        var keys = new List<Key>(Watched.Count + 1);
        keys.AddRange(Watched.Select(static watched => watched.Key));
        foreach (var request in Commands)
        {
            foreach (var index in CommandOf(request).KeysOf(request))
            {
                if (Key.TryCreate(request[index], out var key))
                {
                    keys.Add(key);
                }
            }
        }

        return keys;
    }
}

/// <summary>Jobs of one slot that a node has sent together.</summary>
/// <param name="Jobs">The jobs, in the order in which they have to run.</param>
/// <param name="IsToDeputy">True if an earlier owner was passed over that may be alive, so that no job may be a step.</param>
internal sealed record JobBatch(IReadOnlyList<Job> Jobs, bool IsToDeputy);
