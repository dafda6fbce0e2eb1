using Toystore.Core.Versions;

namespace Toystore.Tests.Model.Log.Records;

/// <summary>A client's operation on the string or on a field of the hash, with all that the oracles judge.</summary>
internal sealed class Operation(Way way, Verb verb, Name name, ulong value, int begin)
{
    public Way Way => way;

    public Verb Verb => verb;

    public Name Name => name;

    /// <summary>The value of a put, which no other has.</summary>
    public ulong Value => value;

    public UInt128 Written => verb == Verb.Put ? Versions.Bit(value) : 0;

    public int Begin => begin;

    /// <summary>The time of the answer; null if the outcome is unknown.</summary>
    public int? End { get; set; }

    /// <summary>The values that the whole key showed before this operation; null for a write outside the log.</summary>
    public UInt128? Seen { get; set; }

    /// <summary>The values that a write has seen and replaced.</summary>
    public UInt128 Replaced { get; set; }

    /// <summary>The reading of a write's dot; 0 if nothing was written.</summary>
    public HybridTime Time { get; set; }

    /// <summary>The place at which a leader has run the operation: its term, and a count.</summary>
    public (int Term, int Count) Place { get; set; }

    public override string ToString() =>
        $"{way} {verb} {name} {value}, {begin} to {End}, saw {Versions.Describe(Seen ?? 0)}, replaced {Versions.Describe(Replaced)} at {Time.Value}";
}

internal enum Verb
{
    Read,
    Put,
    Remove,
}

internal enum Way
{
    Log,

    /// <summary>A strict request to two owners and the log.</summary>
    Quorum,

    /// <summary>A fallback's write that two owners have taken.</summary>
    MergeAtOwners,

    /// <summary>A fallback's write that needed a stand-in.</summary>
    MergeAtStandIns,
}
