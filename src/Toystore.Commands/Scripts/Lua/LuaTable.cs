namespace Toystore.Commands.Scripts.Lua;

/// <summary>
/// A table of Lua: an array for the keys from 1 on, and the other fields in the order in which they were added, so that <c>pairs</c> gives
/// the same order in every run. Nothing here looks at metamethods.
/// </summary>
/// <param name="budget">The budget that pays for the table; null for a library, which all scripts share and none may change.</param>
internal sealed class LuaTable(Budget? budget)
{
    private const int ValueBytes = 16;
    private const int FieldBytes = 72;
    private const int UnindexedMax = 8;

    private LuaValue[] _items = [];
    private int _itemCount; // may include nils; the key after the last item is never among the fields
    private (LuaValue Key, LuaValue Value)[] _fields = [];
    private int _fieldCount; // includes removed fields, which keep their place so that a traversal can go on
    private Dictionary<LuaValue, int>? _index;

    /// <summary>The metatable; null if there is none.</summary>
    public LuaTable? Metatable { get; set; }

    /// <summary>True if scripts may not change the table.</summary>
    public bool IsReadOnly => budget is null;

    /// <summary>The result of <c>#</c>: a number n whose item is there, or 0, while item n + 1 is nil.</summary>
    public int Length
    {
        get
        {
            if (_itemCount == 0 || !_items[_itemCount - 1].IsNil)
            {
                return _itemCount;
            }

            var present = 0;
            var absent = _itemCount;
            while (absent - present > 1)
            {
                var middle = (present + absent) / 2;
                (present, absent) = _items[middle - 1].IsNil ? (present, middle) : (middle, absent);
                budget?.Spend(1);
            }

            return present;
        }
    }

    /// <summary>The value of a key; nil if there is none. The key of a new value must be neither nil nor NaN.</summary>
    public LuaValue this[LuaValue key]
    {
        get
        {
            var item = ItemOf(key);
            if ((uint)item < (uint)_itemCount)
            {
                return _items[item];
            }

            var field = FieldOf(key);
            return field >= 0 ? _fields[field].Value : default;
        }
        set
        {
            var item = ItemOf(key);
            if ((uint)item < (uint)_itemCount)
            {
                _items[item] = value;
            }
            else if (item == _itemCount && !value.IsNil)
            {
                Append([value]);
            }
            else if (FieldOf(key) is >= 0 and var field)
            {
                _fields[field].Value = value;
            }
            else if (!value.IsNil)
            {
                AddField(key, value);
            }
        }
    }

    /// <summary>Returns a new table of these items, among which may be nils.</summary>
    public static LuaTable Of(Budget budget, params ReadOnlySpan<LuaValue> items)
    {
        budget.Allocate(2 * Budget.ObjectBytes);
        var table = new LuaTable(budget);
        table.Append(items);
        return table;
    }

    /// <summary>Returns a new table with one field.</summary>
    public static LuaTable With(Budget budget, LuaValue key, LuaValue value)
    {
        var table = Of(budget);
        table[key] = value;
        return table;
    }

    /// <summary>Returns a read-only table of functions.</summary>
    public static LuaTable Library(params ReadOnlySpan<(string Name, Func<LuaCall, LuaValue> Run)> functions)
    {
        var library = new LuaTable(null);
        foreach (var (name, run) in functions)
        {
            library[name] = new LuaFunction(run);
        }

        return library;
    }

    /// <summary>Adds constants to a library that is being made, and returns it.</summary>
    public LuaTable And(params ReadOnlySpan<(string Name, LuaValue Value)> constants)
    {
        foreach (var (name, value) in constants)
        {
            this[name] = value;
        }

        return this;
    }

    /// <summary>Sets the items from 1 on, nils too.</summary>
    public void SetFirst(ReadOnlySpan<LuaValue> items)
    {
        var replaced = Math.Min(_itemCount, items.Length);
        items[..replaced].CopyTo(_items);
        Append(items[replaced..]);
    }

    /// <summary>Adds items behind those of the array, nils too.</summary>
    public void Append(ReadOnlySpan<LuaValue> items)
    {
        Reserve(_itemCount + items.Length);
        foreach (var item in items)
        {
            _items[_itemCount++] = item;
            if (_fieldCount > 0 && FieldOf(_itemCount) is >= 0 and var replaced)
            {
                _fields[replaced].Value = default;
            }
        }

        while (_fieldCount > 0 && FieldOf(_itemCount + 1) is >= 0 and var next && !_fields[next].Value.IsNil)
        {
            Reserve(_itemCount + 1);
            _items[_itemCount++] = _fields[next].Value;
            _fields[next].Value = default;
        }
    }

    /// <summary>Returns the items from 1 to <see cref="Length"/>, to change them in place.</summary>
    public Span<LuaValue> Items() => _items.AsSpan(0, Length);

    /// <summary>Returns the position at which a traversal goes on after a key: 0 for nil, -1 for a key that the table never had.</summary>
    public int PositionAfter(LuaValue key)
    {
        if (key.IsNil)
        {
            return 0;
        }

        var item = ItemOf(key);
        if ((uint)item < (uint)_itemCount)
        {
            return item + 1;
        }

        var field = FieldOf(key);
        return field >= 0 ? _itemCount + field + 1 : -1;
    }

    /// <summary>Finds the next entry of a traversal that began at position 0. Returns false at the end.</summary>
    public bool TryNext(ref int position, out LuaValue key, out LuaValue value)
    {
        while (position < _itemCount + _fieldCount)
        {
            budget?.Spend(2);
            (key, value) = position < _itemCount ? ((LuaValue)(position + 1), _items[position]) : _fields[position - _itemCount];
            position++;
            if (!value.IsNil)
            {
                return true;
            }
        }

        key = default;
        value = default;
        return false;
    }

    private static int ItemOf(LuaValue key) => key.IsNumber && (int)key.Number is > 0 and var whole && whole == key.Number ? whole - 1 : -1;

    private int FieldOf(LuaValue key)
    {
        budget?.Spend(4 + ((key.AsString?.Length ?? 0) >> 3));
        if (_index is not null)
        {
            return _index.TryGetValue(key, out var found) ? found : -1;
        }

        for (var field = 0; field < _fieldCount; field++)
        {
            if (_fields[field].Key.Equals(key))
            {
                return field;
            }
        }

        return -1;
    }

    private void Reserve(int items)
    {
        if (items > _items.Length)
        {
            var room = Math.Max(items, Math.Max(4, 2 * _items.Length));
            budget?.Allocate((long)room * ValueBytes);
            Array.Resize(ref _items, room);
        }
    }

    private void AddField(LuaValue key, LuaValue value)
    {
        if (_fieldCount == _fields.Length)
        {
            Rebuild();
        }

        _index?.Add(key, _fieldCount);
        _fields[_fieldCount++] = (key, value);
    }

    // Drops the removed fields, and makes room for as many again as remain.
    private void Rebuild()
    {
        var old = _fields;
        var room = Math.Max(2, 2 * old.Count(static field => !field.Value.IsNil));
        budget?.Allocate((long)room * FieldBytes);
        _fields = new (LuaValue, LuaValue)[room];
        _fieldCount = 0;
        _index = room > UnindexedMax ? new(room) : null;
        foreach (var (key, value) in old)
        {
            if (!value.IsNil)
            {
                AddField(key, value);
            }
        }
    }
}
