namespace Toystore.Core.Versions;

/// <summary>The packed elements that a write leaves in its record, before it has a dot (docs/protocols/packed.md, rules 1 and 2).</summary>
/// <param name="Read">The elements that the writer has read.</param>
/// <param name="Drops">For each of those, true if the write removes or replaces it.</param>
/// <param name="Added">The new elements, ascending by number.</param>
/// <param name="Generation">The generation of the new elements.</param>
internal sealed record PackedWrite(PackedElements Read, bool[] Drops, ReadOnlyMemory<AddedElement> Added, ulong Generation)
{
    /// <summary>An estimate of the encoded size, in bytes.</summary>
    public int Size
    {
        get
        {
            var size = Read.Bytes.Length;
            foreach (ref readonly var added in Added.Span)
            {
                size += PackedElement.OverheadMax + added.Name.Length + added.Value.Length;
            }

            return size;
        }
    }

    /// <summary>Returns a write that keeps these elements, and adds none.</summary>
    public static PackedWrite Keeping(PackedElements elements) => new(elements, new bool[elements.Count], default, 0);

    /// <summary>Returns the elements, given the dot of the write. Those that it keeps have their old dots.</summary>
    public PackedElements At(in Dot dot)
    {
        if (Added.IsEmpty && !Drops.Contains(true))
        {
            return Read;
        }

        var all = new PackedWriter();
        var index = 0;
        var hasAdded = false;
        foreach (var element in Read)
        {
            // An element from a clock that is far ahead has a later dot than the write.
            if (!hasAdded && element.Dot.CompareTo(dot) > 0)
            {
                AddNew(ref all, dot);
                hasAdded = true;
            }

            if (!Drops[index++])
            {
                all.Add(element);
            }
        }

        if (!hasAdded)
        {
            AddNew(ref all, dot);
        }

        return all.Finish();
    }

    private void AddNew(ref PackedWriter all, in Dot dot)
    {
        foreach (var (number, name, value) in Added.Span)
        {
            all.Add(
                new PackedElement
                {
                    Dot = dot,
                    Number = number,
                    Generation = Generation,
                    Name = name.Span,
                    Value = value.Span,
                }
            );
        }
    }
}

/// <summary>An element that a <see cref="PackedWrite"/> adds.</summary>
internal readonly record struct AddedElement(ulong Number, ReadOnlyMemory<byte> Name, ReadOnlyMemory<byte> Value);
