namespace Broker.Server.Groups.Classic;

/// <summary>
/// A group's timeouts. Every heartbeat extends a session, so only a lower bound on the next expiry is kept, and it is
/// recomputed when it is reached.
/// </summary>
internal sealed class GroupDeadlines
{
    public static readonly TimeSpan Never = TimeSpan.MaxValue;

    private TimeSpan _join = Never;
    private TimeSpan _sync = Never;

    /// <summary>No timeout expires before this time.</summary>
    public TimeSpan Next { get; private set; } = Never;

    /// <summary>When the rebalance stops waiting for members to join.</summary>
    public TimeSpan Join
    {
        get => _join;
        set => Note(_join = value);
    }

    /// <summary>When members that have joined but not sent SyncGroup are removed.</summary>
    public TimeSpan Sync
    {
        get => _sync;
        set => Note(_sync = value);
    }

    public void Note(TimeSpan deadline)
    {
        if (deadline < Next)
            Next = deadline;
    }

    /// <summary>Gives the member a full session timeout from now.</summary>
    public void RestartSession(GroupMember member, TimeSpan now) => EndSession(member, now + member.SessionTimeout);

    public void EndSession(GroupMember member, TimeSpan end)
    {
        member.SessionEnd = end;
        Note(end);
    }

    public void Recount(MemberTable members, PendingMemberIds promised)
    {
        Next = promised.Earliest;
        Note(_join);
        Note(_sync);
        foreach (GroupMember member in members.All)
            Note(member.SessionEnd);
    }

    public void Clear() => Next = _join = _sync = Never;
}
