namespace Toystore.Core.Membership;

/// <summary>
/// The rumours that are being told: a list of members for each number of times told. The least told go first (SWIM §4.1), the newest first
/// among the untold, up to the limit. A rumour carries the member's state at the moment of sending, so newer news replaces older by itself.
/// Nothing is allocated: the contacts themselves are the links of the lists.
/// </summary>
internal sealed class Rumours
{
    /// <summary>The number of rumours too long for the rest of a packet after which the search for a shorter one ends.</summary>
    private const int MisfitsMax = 8;

    private readonly List<(Contact? First, Contact? Last)> _told = [];
    private readonly List<Contact> _chosen = [];

    /// <summary>The number of rumours.</summary>
    public int Count { get; private set; }

    /// <summary>Starts a rumour about a member, in place of an older one.</summary>
    public void Tell(Contact contact)
    {
        Drop(contact);
        Link(contact, 0, isFirst: true);
    }

    /// <summary>Ends the rumour about a member.</summary>
    public void Drop(Contact contact)
    {
        if (contact.Told < 0)
        {
            return;
        }

        var (first, last) = _told[contact.Told];
        _told[contact.Told] = (first == contact ? contact.After : first, last == contact ? contact.Before : last);
        if (contact.Before is { } before)
        {
            before.After = contact.After;
        }

        if (contact.After is { } after)
        {
            after.Before = contact.Before;
        }

        contact.Before = null;
        contact.After = null;
        contact.Told = -1;
        Count--;
    }

    /// <summary>
    /// Writes rumours into a packet: as many as fit, and at most <paramref name="countMax"/>. Each then counts as told once more, and ends
    /// when it was told <paramref name="tellMax"/> times. Returns the number written.
    /// </summary>
    public int Fill(ref WireWriter packet, int tellMax, int countMax = int.MaxValue)
    {
        _chosen.Clear();
        var misfits = 0;
        for (var told = 0; told < _told.Count && misfits < MisfitsMax && _chosen.Count < countMax; told++)
        {
            for (
                var contact = _told[told].First;
                contact is not null && misfits < MisfitsMax && _chosen.Count < countMax;
                contact = contact.After
            )
            {
                if (contact.TryWriteRumour(ref packet))
                {
                    _chosen.Add(contact);
                }
                else
                {
                    misfits++;
                }
            }
        }

        foreach (var contact in _chosen)
        {
            var told = contact.Told + 1;
            Drop(contact);
            if (told < tellMax)
            {
                Link(contact, told, isFirst: false);
            }
        }

        return _chosen.Count;
    }

    private void Link(Contact contact, int told, bool isFirst)
    {
        while (_told.Count <= told)
        {
            _told.Add(default);
        }

        var (first, last) = _told[told];
        contact.Told = told;
        if (isFirst)
        {
            contact.After = first;
            first?.Before = contact;
            _told[told] = (contact, last ?? contact);
        }
        else
        {
            contact.Before = last;
            last?.After = contact;
            _told[told] = (first ?? contact, contact);
        }

        Count++;
    }
}
