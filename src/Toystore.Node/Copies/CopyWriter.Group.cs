using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Toystore.Core.Versions;
using Toystore.Storage;
using Toystore.Tasks;

namespace Toystore.Node.Copies;

/// <content>Changes of many copies, written as one.</content>
internal abstract partial class CopyWriter<THeld, TTrace>
{
    /// <summary>
    /// Changes of several copies that are handed to the store together, by the rules of a single change. Only changes that need not wait
    /// can join. Nothing may be awaited between the first <see cref="TryJoin"/> and <see cref="WriteAsync"/>: until then the group holds
    /// the turns of its copies, and no mark rises. Not thread-safe. Can be used again once a write has ended.
    /// </summary>
    internal sealed class Group(CopyWriter<THeld, TTrace> writer, Durability durability)
    {
        private readonly List<Member> _members = [];
        private readonly List<Part> _parts = [];
        private readonly List<ValueTask<StoreWrite>> _storing = []; // for each part
        private int _phase;
        private int _expected;

        /// <summary>The durability of all changes.</summary>
        public Durability Durability => durability;

        /// <summary>The number of changes that have joined, including those that the copy contained already.</summary>
        public int Count => _members.Count;

        /// <summary>Makes room for the changes that are about to join.</summary>
        public void Expect(int changes) => _members.EnsureCapacity(_expected = changes);

        /// <summary>
        /// Adds a change. Returns false if it has to wait for anything or is refused: it then left no trace, and has to take the way of a
        /// single change.
        /// </summary>
        public bool TryJoin<TChange>(StoreKey place, in TChange change)
            where TChange : struct, ICopyChange
        {
            if (
                (change.IsNew && writer.Rules.Marks is { TakesNew: false })
                || change.BytesOfOnlyValue is not { } bytes
                || !(IsOver(writer.MayBeginAsync(durability), out var mayBegin) && mayBegin)
                || !writer.Turns.TryEnter(place, out var turn, out var latest)
            )
            {
                return false;
            }

            var hasJoined = false;
            var isFirst = _members.Count == 0;
            _phase = isFirst ? writer.Rules.Marks?.Enter() ?? 0 : _phase;
            try
            {
                return hasJoined =
                    CanRead(place, change, bytes, latest, out var held) && TryTake(turn, place, held, latest is not null, change);
            }
            finally
            {
                if (!hasJoined)
                {
                    writer.Turns.Leave(turn, null);
                    if (isFirst)
                    {
                        writer.Rules.Marks?.Leave(_phase);
                    }
                }
            }
        }

        /// <summary>Hands all changes to the store. Completes when their outcomes are known.</summary>
        public ValueTask WriteAsync()
        {
            if (_members.Count == 0)
            {
                return default;
            }

            var areOver = true;
            foreach (ref var part in CollectionsMarshal.AsSpan(_parts))
            {
                Follow(ref part, writer.Write(part.Batch, durability));
                areOver &= part.IsOver;
            }

            foreach (ref var member in CollectionsMarshal.AsSpan(_members))
            {
                // A write that the store refuses at once leaves no trace, and nobody has seen its dot.
                member.WasHandedOver = member.Part >= 0 && !(_parts[member.Part] is { IsOver: true } part && IsRefusal(part.Outcome));
                member.Number = writer.Turns.Leave(member.Turn, member.WasHandedOver ? member.Next : null);
            }

            writer.Rules.Marks?.Leave(_phase);
            if (!areOver)
            {
                return EndAsync();
            }

            End();
            return default;
        }

        /// <summary>The outcome of a change, by the order in which they joined.</summary>
        public StoreWrite this[int index] => _members[index].Outcome;

        /// <summary>
        /// Returns the content of a copy with a change, to be sent to other owners, and the dot that the change was given here. False if
        /// the store has refused the change at once.
        /// </summary>
        public bool TryChanged(int index, out Container result, out Dot newest)
        {
            ref var member = ref CollectionsMarshal.AsSpan(_members)[index];
            (result, newest) = (member.Changed.Result, member.Changed.Newest);
            return member is not { Part: >= 0, WasHandedOver: false };
        }

        /// <summary>
        /// Returns a change as a single one would be returned. <paramref name="ending"/>: the task that <see cref="WriteAsync"/> returned;
        /// null if that was over at once.
        /// </summary>
        public LocalWrite Taken(int index, Task? ending)
        {
            var changed = _members[index].Changed;
            return new LocalWrite(CopyRefusal.None, changed.Result, changed.Newest, StoredAsync(index, ending)) { Seen = changed.Seen };
        }

        /// <summary>Forgets the changes, whose outcomes are known.</summary>
        public void Clear()
        {
            _members.Clear();
            _parts.Clear();
            _storing.Clear();
        }

        private bool CanRead<TChange>(StoreKey place, in TChange change, int bytes, in THeld? latest, out THeld held)
            where TChange : struct, ICopyChange
        {
            held = latest ?? default;
            return (latest is not null || (writer.TryReadToReplace(place, bytes, out held) && change.Replaces(held.Container)))
                && held.Trouble == RecordTrouble.None
                && (!change.IsNew || (IsOver(writer.ReadElsewhereAsync(place), out var elsewhere) && elsewhere is null));
        }

        private bool TryTake<TChange>(KeyTurns<THeld>.Turn turn, StoreKey place, in THeld held, bool isUnderway, in TChange change)
            where TChange : struct, ICopyChange
        {
            var changed = writer.Apply(place, held, null, isUnderway, change, durability, out var content);
            if (changed.Refusal != CopyRefusal.None)
            {
                return false;
            }

            var member = new Member(turn, changed) { Part = -1 };
            if (content is { } next)
            {
                var written = writer.ToChange(place, held, next, out var makesRoom, out member.Trace);
                (member.Next, member.Part) = (next, PartFor(writer.Store.PartOf(place.Slot), makesRoom));
                _parts[member.Part].Batch.Add(written);
            }

            _members.Add(member);
            return true;
        }

        // Changes that make room have a batch of their own, since the store takes them even when the disk is full.
        private int PartFor(int number, bool makesRoom)
        {
            for (var index = 0; index < _parts.Count; index++)
            {
                if (_parts[index].Number == number && _parts[index].Batch.MakesRoom == makesRoom)
                {
                    return index;
                }
            }

            _parts.Add(new Part(number, new StoreBatch { MakesRoom = makesRoom, Expected = _expected - _members.Count }));
            return _parts.Count - 1;
        }

        [AsyncMethodBuilder(typeof(PooledBuilder))]
        private async ValueTask EndAsync()
        {
            for (var index = 0; index < _parts.Count; index++)
            {
                if (!_parts[index].IsOver)
                {
                    var outcome = await OutcomeOfAsync(_storing[index]);
                    CollectionsMarshal.AsSpan(_parts)[index].Outcome = outcome;
                }
            }

            End();
        }

        private void Follow(ref Part part, ValueTask<StoreWrite> storing)
        {
            part.IsOver = IsOver(storing, out part.Outcome);
            _storing.Add(part.IsOver ? default : storing);
        }

        private static bool IsOver<T>(ValueTask<T> task, [MaybeNullWhen(false)] out T result)
        {
            var isOver = task.IsCompletedSuccessfully;
            result = isOver ? task.Result : default;
            return isOver;
        }

        private void End()
        {
            foreach (ref var member in CollectionsMarshal.AsSpan(_members))
            {
                member.Outcome = member.Part < 0 ? StoreWrite.Done : _parts[member.Part].Outcome;
                if (member.WasHandedOver)
                {
                    member.Outcome = writer.Finish(member.Turn, member.Number, member.Outcome, member.Changed.Newest, member.Trace);
                }
                else if (member.Part >= 0)
                {
                    writer.Ended(member.Trace, member.Outcome, followsFailure: false);
                }
            }
        }

        [AsyncMethodBuilder(typeof(PooledBuilder<>))]
        private async ValueTask<StoreWrite> StoredAsync(int index, Task? ending)
        {
            if (ending is not null)
            {
                await ending;
            }

            return _members[index].Outcome;
        }

        private struct Member(KeyTurns<THeld>.Turn turn, in LocalWrite changed)
        {
            public readonly KeyTurns<THeld>.Turn Turn = turn;
            public readonly (Container Result, Dot Newest, VersionVector Seen) Changed = (changed.Result, changed.Newest, changed.Seen);
            public TTrace Trace;
            public THeld Next;
            public int Part; // -1 if the copy contained the change already
            public long Number;
            public bool WasHandedOver;
            public StoreWrite Outcome;
        }

        private struct Part(int number, StoreBatch batch)
        {
            public readonly int Number = number;
            public readonly StoreBatch Batch = batch;
            public bool IsOver;
            public StoreWrite Outcome;
        }
    }
}
