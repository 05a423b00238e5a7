using System.Diagnostics;
using Broker.Protocol;

namespace Broker.Server.Groups.Classic;

/// <summary>
/// Takes a group from one generation to the next: waits for the members to join, responds with the new generation,
/// waits until the leader's assignment is durable, and returns it to the members.
/// </summary>
internal sealed class Rebalance(
    string groupId,
    TimeSpan initialDelay,
    MemberTable members,
    PendingMemberIds promised,
    GroupDeadlines deadlines,
    GroupWrites writes)
{
    /// <summary>The minimum extra wait when only static members are left, and none of them has rejoined.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(1);

    /// <summary>How much longer the initial rebalance delay may be extended. Null outside that delay.</summary>
    private TimeSpan? _forNewcomers;

    private bool _newcomerSeen;
    private bool _assignmentIsWritten;

    public GroupEvents? Events { get; set; }

    public GroupState State { get; private set; } = GroupState.Empty;

    /// <summary>Incremented at the end of the join phase of every rebalance.</summary>
    public int Generation { get; private set; }

    public string? ProtocolType { get; private set; }

    /// <summary>Null until a generation has members.</summary>
    public string? ProtocolName { get; private set; }

    /// <summary>The error that requests receive once the group is dead.</summary>
    public ErrorCode CauseOfDeath { get; private set; }

    public void Restore(GroupMetadata metadata)
    {
        Generation = metadata.Generation;
        ProtocolType = metadata.ProtocolType;
        ProtocolName = metadata.ProtocolName;
        State = metadata.Members.Count == 0 ? GroupState.Empty : GroupState.Stable;
    }

    /// <summary>Records a new member. The first member determines the group's protocol type.</summary>
    public void MemberAdded(string protocolType)
    {
        if (members.Count == 1)
            ProtocolType = protocolType;

        // The members of a new group tend to start one after another, so wait for more.
        _newcomerSeen |= Generation == 0;
    }

    public void MemberRemoved(TimeSpan now, string reason)
    {
        if (State is GroupState.Stable or GroupState.CompletingRebalance)
            Prepare(now, reason);
        else
            CompleteJoinIfAllJoined(now);
    }

    /// <summary>Starts a rebalance, unless the group is already preparing one or is dead.</summary>
    public void Prepare(TimeSpan now, string reason)
    {
        if (State is GroupState.PreparingRebalance or GroupState.Dead)
            return;

        if (State == GroupState.CompletingRebalance)
            DropAssignment(ErrorCode.RebalanceInProgress, now);

        foreach (GroupMember member in members.All)
            member.OwesSync = false;

        deadlines.Sync = GroupDeadlines.Never;
        TimeSpan longest = members.LongestRebalanceTimeout;
        if (State == GroupState.Empty)
        {
            _newcomerSeen = false;
            _forNewcomers = longest > initialDelay ? longest - initialDelay : TimeSpan.Zero;
            deadlines.Join = now + initialDelay;
        }
        else
        {
            _forNewcomers = null;
            deadlines.Join = now + longest;
        }

        State = GroupState.PreparingRebalance;
        Events?.Rebalancing(groupId, Generation, reason);
        CompleteJoinIfAllJoined(now);
    }

    public void CompleteJoinIfAllJoined(TimeSpan now)
    {
        bool allJoined = members.Joined == members.Count && promised.Count == 0;
        if (State == GroupState.PreparingRebalance && _forNewcomers is null && allJoined)
            CompleteJoin(now);
    }

    /// <summary>Ends the join phase without the missing members, unless new members extend the initial delay.</summary>
    public void JoinTimeIsUp(TimeSpan now)
    {
        if (_newcomerSeen && _forNewcomers is { } left && left > TimeSpan.Zero)
        {
            TimeSpan more = left < initialDelay ? left : initialDelay;
            _newcomerSeen = false;
            _forNewcomers = left - more;
            deadlines.Join = now + more;
            return;
        }

        CompleteJoin(now);
    }

    /// <summary>Removes the members that joined but sent no SyncGroup request in time.</summary>
    public void SyncTimeIsUp(TimeSpan now)
    {
        deadlines.Sync = GroupDeadlines.Never;
        List<GroupMember> owing = [.. members.All.Where(member => member.OwesSync)];
        foreach (GroupMember member in owing)
            RemoveLate(member);

        if (owing.Count > 0)
            Prepare(now, $"member {owing[0].Id} sent no SyncGroup request");
    }

    /// <summary>Persists the leader's assignment. Members receive it only once it is durable.</summary>
    public void Assign(IReadOnlyList<MemberAssignment> assignments)
    {
        // A retry by the leader must not write a second assignment for the same generation.
        if (_assignmentIsWritten)
            return;

        _assignmentIsWritten = true;
        var parts = new Dictionary<string, ReadOnlyMemory<byte>>(StringComparer.Ordinal);
        foreach (MemberAssignment assignment in assignments)
            parts[assignment.MemberId] = assignment.Assignment;

        int generation = Generation;
        writes.Want(
            Metadata(member => parts.GetValueOrDefault(member.Id)),
            (error, at) => AssignmentIsWritten(generation, parts, error, at));
    }

    /// <param name="assignment">Selects the assignment to include for each member.</param>
    public GroupMetadata Metadata(Func<GroupMember, ReadOnlyMemory<byte>> assignment) => new(
        groupId,
        Generation,
        ProtocolType,
        ProtocolName,
        members.LeaderId,
        [.. members.All.Select(member => member.ToMetadata(member.MetadataFor(ProtocolName), assignment(member)))]);

    /// <summary>A member's JoinGroup response for the current generation.</summary>
    public JoinAnswer Welcome(GroupMember member) => new()
    {
        Error = ErrorCode.None,
        MemberId = member.Id,
        Generation = Generation,
        ProtocolType = ProtocolType,
        ProtocolName = ProtocolName,
        LeaderId = members.LeaderId ?? "",
    };

    /// <summary>The leader's JoinGroup response, with the member metadata that it needs for the assignment.</summary>
    public JoinAnswer WelcomeToLead(GroupMember leader) => Welcome(leader) with
    {
        Members =
        [
            .. members.All.Select(
                member => new JoinedMember(member.Id, member.InstanceId, member.MetadataFor(ProtocolName))),
        ],
    };

    public JoinAnswer WelcomeAs(GroupMember member) =>
        members.IsLeader(member) ? WelcomeToLead(member) : Welcome(member);

    public SyncAnswer AssignmentOf(GroupMember member) => new()
    {
        Error = ErrorCode.None,
        ProtocolType = ProtocolType,
        ProtocolName = ProtocolName,
        Assignment = member.Assignment,
    };

    public void Die(ErrorCode cause)
    {
        State = GroupState.Dead;
        CauseOfDeath = cause;
        deadlines.Clear();
        writes.Clear();
    }

    private void CompleteJoin(TimeSpan now)
    {
        _forNewcomers = null;
        foreach (GroupMember late in members.All.Where(member => member.Join is null).ToList())
        {
            // A static member stays in the group until its session expires.
            if (late.InstanceId is null)
                RemoveLate(late);
        }

        if (members.Count == 0)
            BecomeEmpty();
        else if (members.ElectLeader())
            BeginGeneration(now);
        else
            deadlines.Join = now + Longer(members.LongestRebalanceTimeout, Patience);
    }

    private void RemoveLate(GroupMember member)
    {
        members.Remove(member);
        Events?.Expired(groupId, member.Id, "rebalance");
    }

    private static TimeSpan Longer(TimeSpan one, TimeSpan other) => one > other ? one : other;

    private void BeginGeneration(TimeSpan now)
    {
        Generation++;
        ProtocolName = members.ElectProtocol() ?? throw new UnreachableException("No common protocol.");
        State = GroupState.CompletingRebalance;
        _assignmentIsWritten = false;
        deadlines.Join = GroupDeadlines.Never;
        deadlines.Sync = now + members.LongestRebalanceTimeout;
        foreach (GroupMember member in members.All)
        {
            member.IsNew = false;
            member.OwesSync = true;
            deadlines.RestartSession(member, now);
            members.AnswerJoin(member, WelcomeAs(member));
        }
    }

    private void BecomeEmpty()
    {
        Generation++;
        ProtocolName = null;
        State = GroupState.Empty;
        deadlines.Join = GroupDeadlines.Never;

        // If this write is lost, the next coordinator restores the old members, and their sessions expire.
        writes.Want(Metadata(_ => default), static (_, _) => { });
    }

    private void AssignmentIsWritten(
        int generation, Dictionary<string, ReadOnlyMemory<byte>> parts, ErrorCode error, TimeSpan now)
    {
        if (State != GroupState.CompletingRebalance || generation != Generation)
            return;

        if (error != ErrorCode.None)
        {
            DropAssignment(error, now);
            Prepare(now, $"storing the assignment failed with {error}");
            return;
        }

        State = GroupState.Stable;
        Events?.Stabilized(groupId, Generation, members.Count);
        foreach (GroupMember member in members.All)
        {
            member.Assignment = parts.GetValueOrDefault(member.Id);
            if (member.AnswerSync(AssignmentOf(member)))
                deadlines.RestartSession(member, now);
        }
    }

    private void DropAssignment(ErrorCode error, TimeSpan now)
    {
        foreach (GroupMember member in members.All)
        {
            member.Assignment = default;
            if (member.AnswerSync(SyncAnswer.Refuse(error)))
                deadlines.RestartSession(member, now);
        }
    }
}
