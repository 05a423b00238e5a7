using Broker.Protocol;
using Broker.Server.Budgets;
using Broker.Server.Configuration;
using Broker.Server.Groups.State;

namespace Broker.Server.Groups.Classic;

//                 first join                  all joined, or timeout
//     Empty ------------------> Preparing -----------------------------> Completing
//       ^                       Rebalance <----------------------------- Rebalance
//       |                        |     ^    join, leave, session or sync   |
//       +------------------------+     |    timeout; write fails           | the leader's assignment
//          no members left             |                                   | is durable
//                                      +------------- Stable <-------------+
//                                  join, leave, session or sync timeout
//
//     any --> Dead: deleted while Empty, or the coordinator moved to another broker

/// <summary>
/// One group of the classic protocol, as a deterministic state machine without tasks, clock or randomness. Each call
/// passes the time, which is monotonic with any origin, and ids come from a function. Not thread-safe. A deferred
/// response is a delegate that is always called exactly once, possibly from within a later call, and must not call back
/// into the group. After each call, the caller takes the pending writes (<see cref="TryTakeWrite"/>), appends them in
/// order, and reports each outcome to <see cref="Persisted"/>. It calls <see cref="Expire"/> at
/// <see cref="NextDeadline"/>. The caller handles invalid ids and unknown groups. An empty group responds as Kafka does
/// for an unknown one, except to a commit with a generation.
/// </summary>
internal sealed class ClassicGroup
{
    private const string RestoredReason = "the group changed its protocol or exceeds group.max.size";

    private readonly MemberTable _members = new();
    private readonly PendingMemberIds _promised = new();
    private readonly GroupDeadlines _deadlines = new();
    private readonly GroupWrites _writes = new();
    private readonly Rebalance _rebalance;
    private readonly Admission _admission;

    /// <param name="groupId">The group id.</param>
    /// <param name="options">The broker's limits and timeouts for groups.</param>
    /// <param name="newId">Returns a unique id.</param>
    public ClassicGroup(string groupId, GroupOptions options, Func<Guid> newId)
    {
        GroupId = groupId;
        _rebalance = new Rebalance(
            groupId, options.InitialRebalanceDelay, _members, _promised, _deadlines, _writes);
        _admission = new Admission(options, _members, _promised, _rebalance, _deadlines, _writes, newId);
    }

    public string GroupId { get; }

    public GroupState State => _rebalance.State;

    public int Generation => _rebalance.Generation;

    /// <summary>Null if the group never had members.</summary>
    public string? ProtocolType => _rebalance.ProtocolType;

    public int MemberCount => _members.Count;

    /// <summary>The group has no members or pending member ids, so it can be dropped if it has no offsets.</summary>
    public bool IsIdle => State is GroupState.Empty or GroupState.Dead && _promised.Count == 0;

    /// <summary>No timeout expires before this time. Null if none is pending.</summary>
    public TimeSpan? NextDeadline => _deadlines.Next == GroupDeadlines.Never ? null : _deadlines.Next;

    /// <summary>The estimated memory of the members, without their assignments.</summary>
    internal long Bytes => GroupSizes.Active + StateBudget.SizeOf(ProtocolType) + _members.Bytes + _promised.Bytes;

    /// <summary>Restores a group from its stored metadata. Every member starts a new session.</summary>
    public static ClassicGroup FromMetadata(
        GroupMetadata metadata, GroupOptions options, Func<Guid> newId, TimeSpan now)
    {
        var group = new ClassicGroup(metadata.GroupId, options, newId);
        group._rebalance.Restore(metadata);
        foreach (MemberMetadata member in metadata.Members)
        {
            GroupMember restored = GroupMember.From(member, metadata.ProtocolName ?? "");
            group._members.Add(restored);
            group._deadlines.RestartSession(restored, now);
        }

        if (metadata.LeaderId is { } leader)
            group._members.Lead(leader);

        // Either group.max.size was lowered, and the first members to rejoin stay. Or the group has no leader because
        // it was downgraded from the consumer protocol, and needs a new assignment.
        if (group.MemberCount > options.MaxSize || (metadata.LeaderId is null && group.MemberCount > 0))
            group._rebalance.Prepare(now, RestoredReason);

        return group;
    }

    /// <summary>Handles JoinGroup. Responds at once, or when the next generation begins.</summary>
    public void Join(JoinAsk ask, Action<JoinAnswer> answer, TimeSpan now) => _admission.Join(ask, answer, now);

    /// <summary>Handles SyncGroup. A successful response waits until the assignment is durable.</summary>
    public void Sync(SyncAsk ask, Action<SyncAnswer> answer, TimeSpan now)
    {
        ErrorCode error = Check(ask.Claim, out GroupMember member);
        if (error == ErrorCode.None && !IsSame(ask.ProtocolType, _rebalance.ProtocolType))
            error = ErrorCode.InconsistentGroupProtocol;
        if (error == ErrorCode.None && !IsSame(ask.ProtocolName, _rebalance.ProtocolName))
            error = ErrorCode.InconsistentGroupProtocol;
        if (error == ErrorCode.None && State == GroupState.PreparingRebalance)
            error = ErrorCode.RebalanceInProgress;
        if (error != ErrorCode.None)
        {
            answer(SyncAnswer.Refuse(error));
            return;
        }

        member.OwesSync = false;
        if (State == GroupState.Stable)
        {
            _deadlines.RestartSession(member, now);
            answer(_rebalance.AssignmentOf(member));
            return;
        }

        member.AwaitSync(answer);
        if (_members.IsLeader(member))
            _rebalance.Assign(ask.Assignments);
    }

    public ErrorCode Heartbeat(MemberClaim claim, TimeSpan now)
    {
        ErrorCode error = Check(claim, out GroupMember member);
        if (error != ErrorCode.None)
            return error;

        _deadlines.RestartSession(member, now);
        return State == GroupState.PreparingRebalance ? ErrorCode.RebalanceInProgress : ErrorCode.None;
    }

    /// <summary>Handles LeaveGroup. Returns one result per member, in request order.</summary>
    public IReadOnlyList<ErrorCode> Leave(IReadOnlyList<LeavingMember> leaving, TimeSpan now)
    {
        var outcomes = new ErrorCode[leaving.Count];
        for (int i = 0; i < outcomes.Length; i++)
            outcomes[i] = Leave(leaving[i], now);
        return outcomes;
    }

    /// <summary>
    /// Checks whether offsets may be committed. A member's non-transactional commit renews its session.
    /// </summary>
    /// <param name="claim">The identity in the request.</param>
    /// <param name="isTransactional">Older producers commit for a group without a member id (KIP-447).</param>
    /// <param name="now">The current time.</param>
    public ErrorCode CheckCommit(MemberClaim claim, bool isTransactional, TimeSpan now)
    {
        if (State == GroupState.Dead)
            return _rebalance.CauseOfDeath;

        // An admin client, or a consumer that uses the group only to store offsets.
        if (claim.Generation < 0 && State == GroupState.Empty)
            return ErrorCode.None;

        if (claim is { Generation: < 0, MemberId.Length: 0, InstanceId: null })
            return isTransactional ? ErrorCode.None : ErrorCode.UnknownMemberId;

        ErrorCode error = Check(claim, out GroupMember member);
        if (error != ErrorCode.None || isTransactional)
            return error;

        // The member knows the new generation, but has not received its assignment yet.
        if (State == GroupState.CompletingRebalance)
            return ErrorCode.RebalanceInProgress;

        _deadlines.RestartSession(member, now);
        return ErrorCode.None;
    }

    public bool TryTakeWrite(out GroupWrite write) => _writes.TryTake(out write);

    /// <summary>
    /// Reports the outcome of a write. If it failed, waiting members receive <paramref name="error"/>.
    /// </summary>
    public void Persisted(long ticket, ErrorCode error, TimeSpan now) => _writes.Done(ticket, error, now);

    /// <summary>Handles every timeout that has expired.</summary>
    public void Expire(TimeSpan now)
    {
        if (State == GroupState.Dead)
            return;

        _promised.Expire(now);
        foreach (GroupMember member in _members.All.Where(member => member.SessionEnd <= now).ToList())
            EndSession(member, now);

        _rebalance.CompleteJoinIfAllJoined(now);
        if (_deadlines.Join <= now)
            _rebalance.JoinTimeIsUp(now);
        if (_deadlines.Sync <= now)
            _rebalance.SyncTimeIsUp(now);
        _deadlines.Recount(_members, _promised);
    }

    /// <summary>Ends the group because the coordinator moved. Waiting and later requests fail with the error.</summary>
    public void Resign(ErrorCode error)
    {
        foreach (GroupMember member in _members.All)
            _members.AnswerAll(member, error, member.Id);

        _promised.Clear();
        _rebalance.Die(error);
    }

    /// <summary>Deletes the group if it has no members.</summary>
    public ErrorCode Delete()
    {
        if (State == GroupState.Dead)
            return ErrorCode.GroupIdNotFound;
        if (State != GroupState.Empty)
            return ErrorCode.NonEmptyGroup;

        _promised.Clear();
        _rebalance.Die(ErrorCode.CoordinatorNotAvailable);
        return ErrorCode.None;
    }

    /// <summary>
    /// Describes the group for DescribeGroups. Only a stable group includes subscriptions and assignments.
    /// </summary>
    public GroupMetadata Describe()
    {
        GroupMetadata all = _rebalance.Metadata(member => member.Assignment);
        return State == GroupState.Stable ? all : all with
        {
            ProtocolName = null,
            Members = [.. all.Members.Select(member => member with { Subscription = default, Assignment = default })],
        };
    }

    /// <summary>The member that a join would update or replace.</summary>
    internal GroupMember? FindMember(JoinAsk request) =>
        request.InstanceId is { } instance ? _members.FindInstance(instance) : _members.Find(request.MemberId);

    /// <summary>Call right after creating or restoring the group.</summary>
    internal void ReportTo(GroupEvents events)
    {
        _rebalance.Events = events;
        if (State == GroupState.PreparingRebalance)
            events.Rebalancing(GroupId, Generation, RestoredReason);
    }

    private static bool IsSame(string? said, string? known) => said is null || said == known;

    private ErrorCode Check(in MemberClaim claim, out GroupMember member)
    {
        ErrorCode error = _members.Check(claim.MemberId, claim.InstanceId, out member);
        if (State == GroupState.Dead)
            return _rebalance.CauseOfDeath;
        if (error != ErrorCode.None)
            return error;

        return claim.Generation == Generation ? ErrorCode.None : ErrorCode.IllegalGeneration;
    }

    private ErrorCode Leave(in LeavingMember leaving, TimeSpan now)
    {
        if (State == GroupState.Dead)
            return _rebalance.CauseOfDeath;

        if (leaving.InstanceId is null && _promised.Remove(leaving.MemberId))
        {
            _rebalance.CompleteJoinIfAllJoined(now);
            return ErrorCode.None;
        }

        // Admin clients identify static members by instance id alone.
        GroupMember? named = leaving.MemberId.Length == 0 && leaving.InstanceId is { } instance
            ? _members.FindInstance(instance)
            : null;
        ErrorCode error = _members.Check(named?.Id ?? leaving.MemberId, leaving.InstanceId, out GroupMember member);
        if (error != ErrorCode.None)
            return error;

        _members.Remove(member);
        _rebalance.MemberRemoved(now, $"member {member.Id} left");
        return ErrorCode.None;
    }

    private void EndSession(GroupMember member, TimeSpan now)
    {
        // Removing another member may have completed this member's pending request, which renewed its session.
        if (member.SessionEnd > now)
            return;

        // The response that the member is waiting for starts its next session.
        if (member.IsExcused)
        {
            member.SessionEnd = GroupDeadlines.Never;
            return;
        }

        _members.Remove(member);
        _rebalance.Events?.Expired(GroupId, member.Id, "session");
        _rebalance.MemberRemoved(now, $"member {member.Id} timed out");
    }
}
