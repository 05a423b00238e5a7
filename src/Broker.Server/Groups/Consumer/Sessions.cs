namespace Broker.Server.Groups.Consumer;

/// <summary>
/// The session and revocation timeouts of a group's members, and the partitions that each last reported owning. Not
/// stored: the next coordinator gives every member a full timeout. Every heartbeat extends a session, so only a lower
/// bound on the next expiry is kept.
/// </summary>
internal sealed class Sessions(TimeSpan timeout)
{
    public static readonly TimeSpan Never = TimeSpan.MaxValue;

    private readonly SortedDictionary<string, Session> _members = new(StringComparer.Ordinal);

    /// <summary>The group's session timeout. A change applies to each member from its next heartbeat.</summary>
    public TimeSpan Timeout { get; set; } = timeout;

    /// <summary>No timeout expires before this time.</summary>
    public TimeSpan Next { get; private set; } = Never;

    /// <summary>
    /// Call after each change to the group. Starts the sessions of new members, and the rebalance timeout of members
    /// that must revoke partitions.
    /// </summary>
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

            int? revokesIn = member.Current.State == MemberState.Revoking ? member.Current.Epoch : null;
            if (session.RevokesIn == revokesIn)
                continue;
            session.RevokesIn = revokesIn;
            session.RevokeEnd = revokesIn is null ? Never : Note(now + member.Subscription.RebalanceTimeout);
        }
    }

    /// <summary>Renews a member's session. Ignores unknown members.</summary>
    public void Heard(string member, PartitionSet? owned, TimeSpan now)
    {
        if (!_members.TryGetValue(member, out Session? session))
            return;
        session.End = Note(now + session.Timeout);
        session.Owned = owned ?? session.Owned;
    }

    /// <summary>The partitions that a member last reported owning; null if this coordinator has no report.</summary>
    public PartitionSet? OwnedBy(string member) => _members.GetValueOrDefault(member)?.Owned;

    /// <summary>Returns the members that have timed out.</summary>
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

    /// <summary>Postpones the expiry of members whose removal failed, so that the retry is not immediate.</summary>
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

        /// <summary>The epoch in which the member must revoke partitions; null if it has none to revoke.</summary>
        public int? RevokesIn { get; set; }

        public TimeSpan RevokeEnd { get; set; } = Never;

        public PartitionSet? Owned { get; set; }
    }
}
