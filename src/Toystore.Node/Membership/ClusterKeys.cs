using System.Globalization;
using Toystore.Core;
using Toystore.Core.Membership;
using Toystore.Core.Placement;

namespace Toystore.Node.Membership;

/// <summary>
/// Rotates the keys that encrypt gossip, one step at a time: add, use, remove. Keeps no state between two steps, and asks each member for
/// its keys instead. A step never leaves two members unable to read each other: a key is used only when all members have it, and removed
/// only when no member uses it. Members take a step one after the other, in the order of their ids, so two concurrent changes meet at the
/// first member, which refuses the second.
/// </summary>
internal sealed class ClusterKeys(NodeId self, Func<Topology> topology, KeyDistribution distribution) : IClusterKeys
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(2);

    /// <inheritdoc/>
    public async ValueTask<KeysReport> KeysAsync(CancellationToken cancellationToken = default)
    {
        var states = await AskAllAsync([], cancellationToken);
        if (ProblemsOf(states) is { } away)
        {
            return Report(states, false, away);
        }

        var keysInUse = states.Select(state => state.Answer!.Keys is [var key, ..] && state.Answer.Seals ? key : "").Distinct().ToList();
        var areAllSame = states.All(state => state.Answer!.Keys.SequenceEqual(states[0].Answer!.Keys));
        var summary = keysInUse switch
        {
            [""] when areAllSame && states[0].Answer!.Keys.IsEmpty => "There is no key: gossip is unencrypted.",
            [""] => "No key is in use yet: gossip is unencrypted.",
            [var key] when areAllSame => $"Every member encrypts with {key}.",
            _ => "The members have different keys, or a different key order: a key change is unfinished. Run its last command again.",
        };
        return Report(states, areAllSame, summary);
    }

    /// <inheritdoc/>
    public async ValueTask<KeysReport> ChangeKeysAsync(KeyChange change, CancellationToken cancellationToken = default)
    {
        var without = new List<NodeId>();
        foreach (var text in change.Without ?? [])
        {
            if (!NodeId.TryParse(text, out var node) || topology().Member(node) is null || node == self)
            {
                return new KeysReport(false, $"'{text}' is not another member of this cluster, so it cannot be left out.", []);
            }

            without.Add(node);
        }

        switch (change.Step)
        {
            case "add":
                return ClusterKey.TryParse(change.Key, out var key)
                    ? await AddAsync(key!, without, cancellationToken)
                    : new KeysReport(false, "A key is Base64 of 16, 24 or 32 bytes. Make one with `openssl rand -base64 32`.", []);
            case "use" or "remove":
                if (
                    change.Key.Length != 8
                    || !uint.TryParse(change.Key, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out _)
                )
                {
                    return new KeysReport(
                        false,
                        "Name the key by its fingerprint, eight hexadecimal digits, as `toystore keys list` shows it.",
                        []
                    );
                }

                var fingerprint = change.Key.ToLowerInvariant();
                return change.Step == "use"
                    ? await UseAsync(fingerprint, without, cancellationToken)
                    : await RemoveAsync(fingerprint, without, cancellationToken);
            default:
                return new KeysReport(false, "The step must be add, use or remove.", []);
        }
    }

    private async ValueTask<KeysReport> AddAsync(ClusterKey key, List<NodeId> without, CancellationToken cancellationToken)
    {
        // This node takes the key first: if it has missed a change, this is the key that the other members understand.
        var order = Order(KeyStep.Add, self) with { Key = key, Expected = distribution.Ring.Revision };
        var own = await distribution.DoAsync(order, cancellationToken);
        if (own.End != KeyEnd.Done)
        {
            return new KeysReport(false, $"Nothing has changed. {self}: {own.Problem}", []);
        }

        var states = await AskAllAsync(without, cancellationToken);
        await TellAllAsync(states, order, answer => answer.Keys.Contains(key.Fingerprint), cancellationToken);
        var lacking = ProblemsOf(states);
        return Report(
            states,
            lacking is null,
            lacking is null
                ? $"Every member asked has the key {key.Fingerprint}. Next: toystore keys use {key.Fingerprint}"
                : $"Not every member has the key {key.Fingerprint}. It is not in use yet, so nothing is lost. {lacking} Then run the same command again."
        );
    }

    private async ValueTask<KeysReport> UseAsync(string key, List<NodeId> without, CancellationToken cancellationToken)
    {
        var states = await AskAllAsync(without, cancellationToken);
        if (RefusalIfAway(states) is { } refusal)
        {
            return refusal;
        }

        var lacking = states.Where(state => state.Answer is { } answer && !answer.Keys.Contains(key)).Select(state => state.Node).ToList();
        if (lacking.Count > 0)
        {
            return Report(
                states,
                false,
                $"Nothing has changed. {string.Join(", ", lacking)} {(lacking.Count == 1 ? "does" : "do")} not have the key {key}: run toystore keys add with it again, then the same command."
            );
        }

        var otherKeys = states.SelectMany(state => state.Answer?.Keys ?? []).Where(each => each != key).Distinct().ToList();
        await TellAllAsync(
            states,
            Order(KeyStep.Use, default) with
            {
                Fingerprint = key,
            },
            answer => answer.Seals && answer.Keys is [var first, ..] && first == key,
            cancellationToken
        );
        if (ProblemsOf(states) is { } behind)
        {
            return Report(
                states,
                false,
                $"Not every member uses the key {key} yet. All can decrypt with it, so nothing is lost. {behind} Then run the same command again."
            );
        }

        await TellAllAsync(states, Order(KeyStep.Close, default), answer => !answer.TakesOpen, cancellationToken);
        if (ProblemsOf(states) is { } open)
        {
            return Report(
                states,
                false,
                $"Every member asked encrypts with {key}, but some still accept unencrypted packets. {open} Then run the same command again."
            );
        }

        var next =
            otherKeys.Count == 0
                ? "There is no other key."
                : $"Next: {string.Join(", ", otherKeys.Select(old => $"toystore keys remove {old}"))}";
        return Report(states, true, $"Every member asked encrypts with {key}. {next}");
    }

    private async ValueTask<KeysReport> RemoveAsync(string key, List<NodeId> without, CancellationToken cancellationToken)
    {
        var states = await AskAllAsync(without, cancellationToken);
        if (RefusalIfAway(states) is { } refusal)
        {
            return refusal;
        }

        var users = states
            .Where(state => state.Answer is { Seals: true, Keys: [var first, ..] } && first == key)
            .Select(state => state.Node)
            .ToList();
        if (users.Count > 0)
        {
            return Report(
                states,
                false,
                $"Nothing has changed. {string.Join(", ", users)} still {(users.Count == 1 ? "encrypts" : "encrypt")} with {key}: switch to another key with toystore keys use first."
            );
        }

        await TellAllAsync(
            states,
            Order(KeyStep.Remove, default) with
            {
                Fingerprint = key,
            },
            answer => !answer.Keys.Contains(key),
            cancellationToken
        );
        var lacking = ProblemsOf(states);
        return Report(
            states,
            lacking is null,
            lacking is null
                ? $"No member asked has the key {key} any longer."
                : $"Some members still have the key {key}. It is not in use, so nothing is lost. {lacking} Then run the same command again."
        );
    }

    private KeyOrder Order(KeyStep step, NodeId to) => new(step, self, to, distribution.NewQuestion());

    // Asks every member for its keys. If another member has newer keys than this node, this node takes them over.
    private async ValueTask<List<State>> AskAllAsync(List<NodeId> without, CancellationToken cancellationToken)
    {
        var members = topology().Members.ToArray().Select(member => member.Id).Order().ToList();
        var asked = members
            .Where(node => node != self && !without.Contains(node))
            .Select(node => (Node: node, Asking: distribution.AskAsync(Order(KeyStep.Tell, node), WaitTimeout, cancellationToken).AsTask()))
            .ToList();
        var states = members.ConvertAll(node => new State(node) { IsLeftOut = without.Contains(node) });
        foreach (var (node, asking) in asked)
        {
            var (answer, problem) = await asking;
            var state = states.Find(each => each.Node == node)!;
            state.Answer = answer is { End: KeyEnd.Done } ? answer : null;
            state.Problem = state.Answer is null ? problem : null;
        }

        if (
            states.MaxBy(state => state.Answer?.Revision ?? 0) is { Answer: { } newest } most
            && newest.Revision > distribution.Ring.Revision
        )
        {
            await distribution.CatchUpAsync(most.Node, WaitTimeout, cancellationToken);
        }

        states.Find(each => each.Node == self)!.Answer = await distribution.DoAsync(Order(KeyStep.Tell, self), cancellationToken);
        return states;
    }

    private async ValueTask TellAllAsync(
        List<State> states,
        KeyOrder order,
        Func<KeyAnswer, bool> isDone,
        CancellationToken cancellationToken
    )
    {
        var answers = states.Select(state => state.Answer).OfType<KeyAnswer>().ToList();

        // A new change gets the next revision. If a member has taken the step already, this run resumes that change.
        var revision = answers.Max(answer => answer.Revision) + (answers.Any(isDone) ? 0UL : 1UL);
        foreach (var state in states)
        {
            if (state.Answer is not { } known || isDone(known))
            {
                continue;
            }

            var own = order with { To = state.Node, Question = distribution.NewQuestion(), Expected = known.Revision, Revision = revision };
            var (answer, problem) = await TellAsync(own, cancellationToken);
            if (answer is { End: KeyEnd.Done })
            {
                state.Answer = answer;
                continue;
            }

            state.Problem = problem;
            if (order.Step != KeyStep.Add)
            {
                return;
            }
        }

        foreach (var state in states.Where(state => state.Answer is { } answer && !isDone(answer)))
        {
            state.Problem = "it has not applied the step.";
        }
    }

    private async ValueTask<(KeyAnswer? Answer, string Problem)> TellAsync(KeyOrder order, CancellationToken cancellationToken)
    {
        if (order.To != self)
        {
            return await distribution.AskAsync(order, WaitTimeout, cancellationToken);
        }

        var answer = await distribution.DoAsync(order, cancellationToken);
        return (answer, answer.Problem);
    }

    private static KeysReport? RefusalIfAway(List<State> states)
    {
        const string Advice = "Then run the same command again, or skip a member that is down with --without ID.";
        return ProblemsOf(states) is { } away ? Report(states, false, $"Nothing has changed. {away} {Advice}") : null;
    }

    // Describes the members that did not answer or did not take a step; null if there are none.
    private static string? ProblemsOf(List<State> states)
    {
        var problems = states
            .Where(state => state.Problem is not null && !state.IsLeftOut)
            .Select(state => $"{state.Node}: {state.Problem}")
            .ToList();
        return problems.Count == 0 ? null : string.Join(" ", problems);
    }

    private static KeysReport Report(List<State> states, bool isDone, string summary) =>
        new(
            isDone,
            summary,
            [
                .. states.Select(state => new MemberKeys(
                    state.Node.ToString(),
                    state.Answer?.Keys,
                    state.Answer?.Seals ?? false,
                    state.Answer?.TakesOpen ?? false,
                    state.IsLeftOut ? "left out" : state.Problem
                )),
            ]
        );

    /// <summary>The keys of one member, as this node knows them.</summary>
    private sealed class State(NodeId node)
    {
        public NodeId Node { get; } = node;

        public bool IsLeftOut { get; init; }

        /// <summary>The last answer of the member; null if it gave none.</summary>
        public KeyAnswer? Answer { get; set; }

        /// <summary>The reason why the member did not answer or did not take the step; null if it did.</summary>
        public string? Problem { get; set; }
    }
}
