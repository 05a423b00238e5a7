namespace Broker.Server.Groups.Consumer;

/// <summary>
/// Until when the members of a group are waited for, and what they said last that they read. Known to the coordinator
/// alone: the next one begins anew, with all time before everybody. Ends are pushed back with every heartbeat, so what
/// is kept is only a time before which nothing is due.
/// </summary>
internal sealed class Sessions(TimeSpan timeout)
{
    public static readonly TimeSpan Never = TimeSpan.MaxValue;

    private readonly SortedDictionary<string, Session> _members = new(StringComparer.Ordinal);

    /// <summary>The group's session timeout. A change applies to each member from its next heartbeat.</summary>
    public TimeSpan Timeout { get; set; } = timeout;

    /// <summary>Nothing is due before.</summary>
    public TimeSpan Next { get; private set; } = Never;

    /// <summary>After any change: newcomers have a session, and who has to give something up has its time for
    /// that.</summary>
    public void Follow(ConsumerGroup group, TimeSpan now)
    {
        foreach (string gone in _members.Keys.Where(id => !group.Members.ContainsKey(id)).ToArray())
            _members.Remove(gone);
        foreach (ConsumerMember member in group.Members.Values)
        {
            TimeSpan own = member.Subscription.Classic?.SessionTimeout ?? Timeout;
            if (!_members.TryGetValue(member.Id, out Session? session))
                _members.Add(member.Id, session = new Session { End = Note(now + own) });
            session.Timeout = own;

            int? revokesIn = member.Holding.State == MemberState.Revoking ? member.Holding.Epoch : null;
            if (session.RevokesIn == revokesIn)
                continue;
            session.RevokesIn = revokesIn;
            session.RevokeEnd = revokesIn is null ? Never : Note(now + member.Subscription.RebalanceTimeout);
        }
    }

    /// <summary>A sign of life; nothing of somebody who is no member.</summary>
    public void Heard(string member, PartitionSet? owned, TimeSpan now)
    {
        if (!_members.TryGetValue(member, out Session? session))
            return;
        session.End = Note(now + session.Timeout);
        session.Owned = owned ?? session.Owned;
    }

    /// <summary>What a member said last that it reads; null: it has not said so to this coordinator.</summary>
    public PartitionSet? OwnedBy(string member) => _members.GetValueOrDefault(member)?.Owned;

    /// <summary>Those whose time is up.</summary>
    public IReadOnlyList<string> Lost(TimeSpan now)
    {
        Next = Never;
        var lost = new List<string>();
        foreach ((string member, Session session) in _members)
        {
            if (Note(session.End < session.RevokeEnd ? session.End : session.RevokeEnd) <= now)
                lost.Add(member);
        }

        return lost;
    }

    /// <summary>They could not be taken out of the group: that is tried again, and not at once.</summary>
    public void Bear(IReadOnlyList<string> lost, TimeSpan until)
    {
        foreach (Session session in lost.Select(_members.GetValueOrDefault).OfType<Session>())
        {
            session.End = session.End < until ? until : session.End;
            session.RevokeEnd = session.RevokeEnd < until ? until : session.RevokeEnd;
        }
    }

    private TimeSpan Note(TimeSpan end)
    {
        if (end < Next)
            Next = end;
        return end;
    }

    private sealed class Session
    {
        public TimeSpan End { get; set; }

        public TimeSpan Timeout { get; set; }

        /// <summary>The epoch in which it has to give something up; null: it does not have to.</summary>
        public int? RevokesIn { get; set; }

        public TimeSpan RevokeEnd { get; set; } = Never;

        public PartitionSet? Owned { get; set; }
    }
}
