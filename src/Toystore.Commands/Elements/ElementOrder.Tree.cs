using System.Runtime.InteropServices;
using Toystore.Core;

namespace Toystore.Commands;

/// <content>
/// A B+ tree whose nodes count the elements below them. Its leaves have little spare capacity, so a rank takes about 10 bytes, where the
/// node of a binary tree takes 48.
/// </content>
internal sealed partial class ElementOrder
{
    private interface IProbe
    {
        int CompareTo(Element other);
    }

    private readonly record struct ElementProbe(Element Element, IComparer<Element> Comparer) : IProbe
    {
        public int CompareTo(Element other) => Comparer.Compare(Element, other);
    }

    private readonly ref struct NameProbe(ReadOnlySpan<byte> name) : IProbe
    {
        private readonly ReadOnlySpan<byte> _name = name;

        public int CompareTo(Element other) => _name.SequenceCompareTo(other.NameSpan);
    }

    // The keys of a leaf are its elements. Those of an inner node are the first elements of its children.
    private sealed class Node(List<Element> keys, List<Node>? children)
    {
        private const int LeafKeysMax = 256;
        private const int InnerKeysMax = 32;
        private const int SpareKeys = 16;

        public int Count { get; private set; } = children?.Sum(static child => child.Count) ?? keys.Count;

        public IEnumerable<Element> Elements => Children?.SelectMany(static child => child.Elements) ?? Keys;

        private List<Element> Keys { get; } = keys;

        private List<Node>? Children { get; } = children;

        private int KeysMax => Children is null ? LeafKeysMax : InnerKeysMax;

        // Returns the element of a rank, and those after it in its leaf.
        public ReadOnlySpan<Element> LeafFrom(int rank)
        {
            if (Children is null)
            {
                return CollectionsMarshal.AsSpan(Keys)[rank..];
            }

            var at = 0;
            for (; rank >= Children[at].Count; at++)
            {
                rank -= Children[at].Count;
            }

            return Children[at].LeafFrom(rank);
        }

        public Element? Find(NameProbe probe)
        {
            var at = LastUpTo(probe);
            return at < 0 ? null
                : Children is not null ? Children[at].Find(probe)
                : probe.CompareTo(Keys[at]) == 0 ? Keys[at]
                : null;
        }

        public int RankOf(ElementProbe probe)
        {
            var at = LastUpTo(probe);
            if (at < 0)
            {
                return 0;
            }

            if (Children is null)
            {
                return probe.CompareTo(Keys[at]) == 0 ? at : at + 1;
            }

            var rank = Children[at].RankOf(probe);
            for (var before = 0; before < at; before++)
            {
                rank += Children[before].Count;
            }

            return rank;
        }

        public void Add(ElementProbe probe)
        {
            var at = LastUpTo(probe);
            if (Children is not null)
            {
                at = Math.Max(0, at);
                Children[at].Add(probe);
                Rebalance(at);
            }
            else
            {
                if (Keys.Count == Keys.Capacity && Keys.Count > SpareKeys)
                {
                    Keys.Capacity += SpareKeys;
                }

                Keys.Insert(at + 1, probe.Element);
            }

            Count++;
        }

        public void Remove(ElementProbe probe)
        {
            var at = LastUpTo(probe);
            if (Children is not null)
            {
                Children[at].Remove(probe);
                Rebalance(at);
            }
            else
            {
                Invariant.Require(probe.CompareTo(Keys[at]) == 0, "An element that is removed is in every order.");
                Keys.RemoveAt(at);
                if (Keys.Capacity > Keys.Count + (2 * SpareKeys))
                {
                    Keys.Capacity = Keys.Count;
                }
            }

            Count--;
        }

        // Returns the root after a change of this one: the tree may gain or lose a level.
        public Node AsRoot()
        {
            if (Keys.Count <= KeysMax)
            {
                return Children is [var only] ? only : this;
            }

            var right = Split();
            return new Node([Keys[0], right.Keys[0]], [this, right]);
        }

        private static List<T> TakeSecondHalf<T>(List<T> items)
        {
            var second = items[(items.Count / 2)..];
            items.RemoveRange(items.Count / 2, second.Count);
            items.TrimExcess();
            return second;
        }

        // Returns the index of the last key that is not after the probe; -1 if all are. It tries the end first, where most elements go.
        private int LastUpTo<TProbe>(TProbe probe)
            where TProbe : IProbe, allows ref struct
        {
            var low = 0;
            var high = Keys.Count;
            for (var middle = high - 1; low < high; middle = (low + high) >>> 1)
            {
                (low, high) = probe.CompareTo(Keys[middle]) >= 0 ? (middle + 1, high) : (low, middle);
            }

            return low - 1;
        }

        // Keeps a child that has changed between a quarter full and full.
        private void Rebalance(int at)
        {
            var child = Children![at];
            if (child.Keys.Count < child.KeysMax / 4)
            {
                at = Math.Min(at, Children.Count - 2);
                child = Children[at];
                child.Append(Children[at + 1]);
                Children.RemoveAt(at + 1);
                Keys.RemoveAt(at + 1);
            }

            if (child.Keys.Count > child.KeysMax)
            {
                var right = child.Split();
                Children.Insert(at + 1, right);
                Keys.Insert(at + 1, right.Keys[0]);
            }

            Keys[at] = child.Keys[0];
        }

        private void Append(Node right)
        {
            Keys.Capacity = Keys.Count + right.Keys.Count;
            Keys.AddRange(right.Keys);
            Children?.AddRange(right.Children!);
            Count += right.Count;
        }

        private Node Split()
        {
            var right = new Node(TakeSecondHalf(Keys), Children is null ? null : TakeSecondHalf(Children));
            Count -= right.Count;
            return right;
        }
    }
}
