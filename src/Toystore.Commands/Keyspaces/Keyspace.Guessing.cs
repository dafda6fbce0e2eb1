using Toystore.Core;
using Toystore.Core.Placement;

namespace Toystore.Commands;

/// <content>
/// Finds many of the keys that scripts use without naming them, in one run. Ending the run at the first key that is not open would cost
/// a loop over n keys n runs and n quorum reads in turn. So scripts go on for a while as if such keys did not exist. Then all that they
/// have done is undone, and all those keys are asked for at once. A wrong guess costs a needless read, and never changes a reply.
/// Nothing is guessed as long as the <see cref="Opener"/> can open the keys at once. Listings are guessed in the same way, for a loop that
/// calls <c>KEYS</c> with many patterns.
/// </content>
internal sealed partial class Keyspace
{
    /// <summary>The number of keys that any run may guess.</summary>
    public const int GuessesMin = 1000;

    private const int GuessesOfKnown = 8; // a job queue has about so many keys for each job

    private List<Key>? _guessed; // null outside of Guessing
    private List<KeyListing>? _unlisted; // the listings that were guessed before any key; null if there are none

    /// <summary>
    /// The number of keys that the present run may guess. It grows with the open keys and their elements, which is where scripts find more
    /// keys. So all runs together cost a few times as much as the last one, and a wrong guess that makes a loop endless costs little.
    /// </summary>
    public int GuessesMax { get; private set; }

    /// <summary>True if the present operation may use keys of any slot, as at the leader.</summary>
    public bool SpansSlots { get; set; }

    /// <summary>Opens a key in the middle of a script, or returns false if that takes waiting; null if it always does.</summary>
    public Func<Key, bool>? Opener { get; set; }

    /// <summary>True if the present run rests on a guess, and will be undone.</summary>
    public bool HasGuessed => _guessed is { Count: > 0 } || _unlisted is not null;

    /// <summary>
    /// Runs commands, guessing that keys which are not open do not exist. Returns the reply if nothing was guessed. Inside another call of
    /// this method, guesses are left to that one.
    /// </summary>
    /// <exception cref="KeysNeededException">Keys are not open.</exception>
    /// <exception cref="QueryNeededException">Listings are not complete.</exception>
    public Reply Guessing(Func<Reply> run)
    {
        if (_guessed is not null)
        {
            return KeepingWrites(run);
        }

        var mark = _journal.Count;
        var guessed = _guessed = [];
        List<KeyListing>? unlisted;
        try
        {
            var reply = run();
            if (!HasGuessed)
            {
                return reply;
            }
        }
        catch (Exception end) when (HasGuessed && end is CommandException or KeysNeededException or QueryNeededException)
        {
            // The end may follow from a guess. If it does not, the next run comes to it again.
        }
        finally
        {
            if (HasGuessed)
            {
                UndoTo(mark);
                guessed.ForEach(Close);
            }

            unlisted = _unlisted;
            _unlisted = null;
            _guessed = null;
        }

        // The first guess is resolved first, since the later ones may follow from it.
        throw unlisted is null ? new KeysNeededException(guessed) : Results.Need(new Query.AllKeys(unlisted));
    }

    /// <summary>Lets a script go on as if no key were missing in a listing, or ends the run.</summary>
    /// <exception cref="QueryNeededException">The run may not guess.</exception>
    public void GuessComplete(KeyListing listing)
    {
        if (_guessed is null || _unlisted?.Count >= GuessesMin)
        {
            throw Results.Need(new Query.AllKeys([listing]));
        }

        if (_guessed.Count == 0 && _unlisted?.Contains(listing) != true)
        {
            GuessesMax = GuessesMin;
            _unlisted ??= [];
            _unlisted.Add(listing);
        }
    }

    // A script that fails after a guess will probably not fail with its keys. Its writes so far stay until the outer call undoes all, so
    // that the next script finds the next number or item, and the keys that go with that.
    private Reply KeepingWrites(Func<Reply> script)
    {
        try
        {
            return script();
        }
        catch (CommandException end) when (HasGuessed)
        {
            return end.Reply;
        }
    }

    // After a guess, a script may ask for keys that it does not need. After a listing, a key has to be open from the start of the run, so
    // that the listing shows it as the script finds it.
    private void OpenOrGuess(Key[] missing)
    {
        var mayOpen = _guessed is not null && !HasGuessed && _results?.HasListings != true;
        var opened = 0;
        while (mayOpen && opened < missing.Length && Opener?.Invoke(missing[opened]) == true)
        {
            opened++;
        }

        if (opened < missing.Length)
        {
            Guess(missing[opened..]);
        }
    }

    // Opens keys as absent, or ends the run. A reserved key fails a script, and a key of another slot fails it unless the keyspace spans
    // slots. No guess may lead to that.
    private void Guess(Key[] missing)
    {
        if (_guessed is [])
        {
            var known = _open.Values.Sum(static key => 1L + (key.Content.Collection?.Count ?? 0));
            GuessesMax = (int)Math.Min(Math.Max(GuessesMin, GuessesOfKnown * known), KeysMax);
        }

        var slot = Slot.Of(_guessed is [var first, ..] ? first : missing[0]);
        if (
            _guessed is null
            || _guessed.Count + missing.Length > GuessesMax
            || !Array.TrueForAll(missing, key => (SpansSlots || Slot.Of(key) == slot) && !ElementKeys.Has(key.Span))
        )
        {
            throw new KeysNeededException(missing);
        }

        foreach (var key in missing)
        {
            Open(new OpenKey(key, default));
            _guessed.Add(key);
        }
    }
}
