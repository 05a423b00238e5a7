using Broker.Protocol;
using Broker.Server.Groups.State;

namespace Broker.Server.Groups.Classic;

/// <summary>
/// A group's members in join order. A member has joined the next generation while its JoinGroup request is pending.
/// Removing a member fails its pending requests.
/// </summary>
internal sealed class MemberTable
{
    private readonly OrderedDictionary<string, GroupMember> _members = new(StringComparer.Ordinal);
    private readonly Dictionary<string, GroupMember> _instances = new(StringComparer.Ordinal);
    private readonly ProtocolTally _tally = new();

    public long Bytes { get; private set; }

    public int Count => _members.Count;

    public IReadOnlyCollection<GroupMember> All => _members.Values;

    /// <summary>The number of members that have joined the next generation.</summary>
    public int Joined { get; private set; }

    /// <summary>Null: there are no members.</summary>
    public string? LeaderId { get; private set; }

    public TimeSpan LongestRebalanceTimeout =>
        Count == 0 ? TimeSpan.Zero : _members.Values.Max(member => member.RebalanceTimeout);

    public bool IsLeader(GroupMember member) => member.Id == LeaderId;

    public GroupMember? Find(string memberId) => _members.GetValueOrDefault(memberId);

    public GroupMember? FindInstance(string instanceId) => _instances.GetValueOrDefault(instanceId);

    /// <summary>Validates the member id and instance id of a request.</summary>
    public ErrorCode Check(string memberId, string? instanceId, out GroupMember member)
    {
        member = Find(memberId)!;
        if (instanceId is null)
            return member is null ? ErrorCode.UnknownMemberId : ErrorCode.None;

        if (FindInstance(instanceId) is not { } instance)
            return ErrorCode.UnknownMemberId;

        return instance == member ? ErrorCode.None : ErrorCode.FencedInstanceId;
    }

    /// <summary>Whether every current member supports at least one common protocol from this list.</summary>
    public bool CanFollow(IReadOnlyList<MemberProtocol> protocols)
    {
        foreach (MemberProtocol protocol in protocols)
        {
            if (_tally.IsCommonTo(Count, protocol.Name))
                return true;
        }

        return false;
    }

    public string? ElectProtocol() => _tally.Elect(_members.Values);

    public void Add(GroupMember member)
    {
        _members.Add(member.Id, member);
        Bytes += GroupSizes.Classic(member);
        if (member.InstanceId is { } instance)
            _instances[instance] = member;
        _tally.Add(member.Protocols);
        LeaderId ??= member.Id;
    }

    /// <summary>Restores the stored leader, if it is a member.</summary>
    public void Lead(string leaderId) => LeaderId = Find(leaderId)?.Id ?? LeaderId;

    /// <summary>Puts a restarted static member in the position of its previous incarnation, which is fenced.</summary>
    public void Replace(GroupMember old, GroupMember member)
    {
        AnswerAll(old, ErrorCode.FencedInstanceId, old.Id);
        bool led = IsLeader(old);
        _members.SetAt(_members.IndexOf(old.Id), member.Id, member);
        _instances[old.InstanceId!] = member;
        Bytes += GroupSizes.Classic(member) - GroupSizes.Classic(old);
        _tally.Remove(old.Protocols);
        _tally.Add(member.Protocols);
        if (led)
            LeaderId = member.Id;
    }

    public void Update(GroupMember member, JoinAsk ask)
    {
        _tally.Remove(member.Protocols);
        _tally.Add(ask.Protocols);
        Bytes -= GroupSizes.Classic(member);
        member.Protocols = ask.Protocols;
        Bytes += GroupSizes.Classic(member);
        member.RebalanceTimeout = ask.RebalanceTimeout;
        member.SessionTimeout = ask.SessionTimeout;
    }

    public void Remove(GroupMember member)
    {
        AnswerAll(member, ErrorCode.UnknownMemberId, "");
        _members.Remove(member.Id);
        Bytes -= GroupSizes.Classic(member);
        if (member.InstanceId is { } instance)
            _instances.Remove(instance);
        _tally.Remove(member.Protocols);
        if (IsLeader(member))
            LeaderId = Count == 0 ? null : _members.GetAt(0).Key;
    }

    /// <summary>Parks a JoinGroup request. From here on, the member counts as joined.</summary>
    public void AwaitJoin(GroupMember member, Action<JoinAnswer> answer)
    {
        // An earlier request fails: its client has disconnected or retried.
        AnswerJoin(member, JoinAnswer.Refuse(ErrorCode.RebalanceInProgress, member.Id));
        member.Join = answer;
        Joined++;
    }

    public void AnswerJoin(GroupMember member, JoinAnswer answer)
    {
        if (member.Join is not { } waiting)
            return;

        member.Join = null;
        Joined--;
        waiting(answer);
    }

    /// <summary>
    /// Keeps the leader if it has rejoined, and otherwise picks the first member that has. False if none has.
    /// </summary>
    public bool ElectLeader()
    {
        if (LeaderId is { } leader && Find(leader)!.Join is not null)
            return true;

        if (_members.Values.FirstOrDefault(member => member.Join is not null) is not { } elected)
            return false;

        LeaderId = elected.Id;
        return true;
    }

    public void AnswerAll(GroupMember member, ErrorCode error, string memberId)
    {
        AnswerJoin(member, JoinAnswer.Refuse(error, memberId));
        member.AnswerSync(SyncAnswer.Refuse(error));
    }
}
