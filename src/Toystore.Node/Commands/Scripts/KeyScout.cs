using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Commands.Scripts.Lua;

namespace Toystore.Node.Commands.Scripts;

/// <summary>
/// Finds many of the keys that a script uses without naming them, in one run. Ending the run at the first key that is not open would cost
/// a loop over n keys n runs and n quorum reads in turn. So the script goes on for a while as if such keys did not exist. Then all that it
/// has done is undone, and all those keys are asked for at once. A wrong guess costs a needless read, and never changes a reply.
/// </summary>
/// <param name="keys">The keyspace.</param>
/// <param name="budget">The bounds of the run.</param>
internal sealed class KeyScout(Keyspace keys, Budget budget)
{
    /// <summary>The largest number of keys that one run guesses.</summary>
    public const int KeysMax = 1000;

    private const long StepsMax = 10_000_000; // after the first guess, which may have made a loop endless

    private readonly List<Key> _guessed = [];

    /// <summary>Runs a script whose commands go through <see cref="Run"/>, and returns its reply if nothing was guessed.</summary>
    /// <exception cref="KeysNeededException">Keys are not open.</exception>
    public Reply Watch(Func<Reply> script)
    {
        var mark = keys.Journal.Count;
        try
        {
            if (script() is var reply && _guessed.Count == 0)
            {
                return reply;
            }
        }
        catch (Exception end) when (_guessed.Count > 0 && end is CommandException or KeysNeededException)
        {
            // The end may follow from a guess. If it does not, the next run comes to it again.
        }
        finally
        {
            if (_guessed.Count > 0)
            {
                keys.UndoTo(mark);
                _guessed.ForEach(keys.Close);
            }
        }

        throw new KeysNeededException(_guessed);
    }

    /// <summary>Runs a command, and guesses that the keys which are not open do not exist.</summary>
    public Reply Run(Words request)
    {
        var mark = keys.Journal.Count;
        while (true)
        {
            try
            {
                return keys.Run(request);
            }
            catch (KeysNeededException needed) when (MayGuess(needed.Keys))
            {
                keys.UndoTo(mark);
                foreach (var key in needed.Keys)
                {
                    keys.Open(new OpenKey(key, default));
                    _guessed.Add(key);
                }

                budget.Limit(StepsMax);
                budget.Spend(Budget.ExceptionSteps);
            }
        }
    }

    // Asking for a key of another slot, or for a reserved one, fails the script. No guess may lead to that.
    private bool MayGuess(IReadOnlyList<Key> missing) =>
        _guessed.Count + missing.Count <= KeysMax
        && Slot.Of(_guessed.Count > 0 ? _guessed[0] : missing[0]) is var slot
        && missing.All(key => Slot.Of(key) == slot && !ElementKeys.Has(key.Span));
}
