using Broker.Protocol;
using Broker.Server.Budgets;
using Broker.Server.Groups.Classic;
using Broker.Server.Groups.Consumer;
using Broker.Server.Groups.Log;
using Broker.Server.Groups.Share;
using Broker.Server.Groups.State;
using Broker.Server.Groups.Streams;

namespace Broker.Server.Groups;

/// <summary>Counts one coordinator's state, and admits the requests that add to it. Under its lock.</summary>
internal sealed class GroupBudget(GroupTable table, StateBudgets budgets, TopicWatch topics)
{
    private readonly BudgetAccount _groups = new(budgets.Groups);
    private readonly BudgetAccount _members = new(budgets.Members);
    private readonly BudgetAccount _pending = new(budgets.OpenTransactions);

    /// <summary>Counts the changes of the table from now on. It must be empty.</summary>
    public void Open()
    {
        table.Pending.Resized += (group, bytes) => _pending.Add(FairShare.OwnerOf(group), bytes);
        table.Resized += (group, bytes, memberBytes) =>
        {
            string owner = FairShare.OwnerOf(group);
            _groups.Add(owner, bytes);
            _members.Add(owner, memberBytes);
        };
    }

    /// <summary>Counts the members of a classic group that are not in the log yet.</summary>
    public void Recount(LiveGroup live, bool isRemoved = false)
    {
        string id = live.Group.GroupId;
        long size = Math.Max(live.Group.Bytes, live.Writes > 0 ? live.WriteBytes : 0);
        long bytes = isRemoved ? 0 : Math.Max(0, size - table.MemberBytesOf(id)) + NewGroup(id);
        if (bytes != live.UnstoredBytes)
            _members.Add(FairShare.OwnerOf(id), bytes - live.UnstoredBytes);
        live.UnstoredBytes = bytes;
    }

    public void Close()
    {
        _groups.Close();
        _members.Close();
        _pending.Close();
    }

    public Task<ErrorCode> CommitAsync(
        string group,
        BudgetClient client,
        IReadOnlyList<OffsetRecord> offsets,
        bool isTransactional,
        Func<Task<ErrorCode>> append)
    {
        var stored = table.OffsetsOf(group);
        long growth = NewGroup(group) + offsets.Sum(each => Math.Max(
            0,
            GroupSizes.Offset(group, each.Partition, each.Offset)
                - GroupSizes.Offset(group, each.Partition, stored.GetValueOrDefault(each.Partition))));
        long pending = isTransactional ? offsets.Sum(GroupSizes.Pending) : 0;
        if (growth == 0 && pending == 0)
            return append();

        (string owner, bool exists) = (FairShare.OwnerOf(group), table.Contains(group));
        ClientShare share = exists ? ClientShare.OfOwner : budgets.NewGroups.ShareOf(group, client);
        if ((_groups.Admit(owner, growth, exists, share) ?? _pending.Admit(owner, pending, exists)) is not null)
            return Task.FromResult(ErrorCode.PolicyViolation);

        if (!exists)
            budgets.NewGroups.Count(group, client);
        return budgets.Groups.HoldAsync(owner, growth, budgets.OpenTransactions.HoldAsync(owner, pending, append()));
    }

    /// <param name="live">Null unless the group has classic members, or expects some.</param>
    public bool Admits(string group, BudgetClient client, JoinAsk request, LiveGroup? live)
    {
        GroupMember? known = live?.Group.FindMember(request);
        long growth = GroupSizes.Classic(GroupMember.From(known?.Id ?? request.MemberId, request))
            - GroupSizes.Classic(known);
        if (table.ConsumerOf(group)?.Members.GetValueOrDefault(request.MemberId) is { } migrated)
            growth -= GroupSizes.Consumer(group, migrated);
        long stored = live is null ? NewGroup(group) : 0;
        return Admit(group, client, stored, growth, known is not null, live?.UnstoredBytes ?? 0) is null;
    }

    /// <summary>Admits the assignments of a classic group as the group stores them.</summary>
    public bool Admits(LiveGroup live, GroupMetadata metadata) => _members.Admit(
        FairShare.OwnerOf(metadata.GroupId),
        GroupSizes.Classic(metadata) - table.MemberBytesOf(metadata.GroupId) - live.UnstoredBytes,
        isExisting: true) is null;

    /// <summary>Null if the heartbeat is admitted, and otherwise the reason.</summary>
    public string? Admit(string group, BudgetClient client, HeartbeatArgs request, int standbys, out long growth)
    {
        growth = 0;
        ConsumerGroup? stored = table.ConsumerOf(group);
        ConsumerMember? known = stored?.Members.GetValueOrDefault(request.MemberId)
            ?? (request.InstanceId is { } instance ? stored?.FindInstance(instance) : null);
        if (request.IsLeave || (known is null && !request.IsJoin))
            return null;

        ConsumerMember member = known ?? new(request.MemberId);
        Subscription subscription = request.Change(member.Subscription);
        if (known?.Id == request.MemberId && subscription.Equals(known.Subscription))
            return null;

        IEnumerable<string> matched = subscription.Pattern is { } pattern ? topics.Current.Matching(pattern) : [];
        growth = GroupSizes.Consumer(group, member with { Id = request.MemberId, Subscription = subscription })
            - GroupSizes.Consumer(group, known)
            + AssignmentOf(subscription.Topics.Union(matched).Except(stored?.Topics.Keys ?? []));
        long lasting = 0;
        if (request.Streams?.Topology is { } topology && stored is not { Members.IsEmpty: false })
        {
            long tasks = TopologyLayout.EstimateTasks(topology, topics.Current.Shapes, standbys);
            lasting = Math.Max(0, GroupSizes.Topology(topology) - GroupSizes.Topology(stored?.Topology));
            growth += GroupSizes.Names(topology.TopicNames) + (tasks * GroupSizes.AssignedPartition);
        }

        string? refusal = Admit(group, client, NewGroup(group) + lasting, growth, known is not null);
        growth += lasting;
        return refusal;
    }

    /// <summary>Returns the result of a share group operation, or a refusal if it exceeds a budget.</summary>
    public ShareResult Admit(ShareGroup before, BudgetClient client, ShareResult result, out long growth)
    {
        growth = 0;
        ShareGroup after = result.Group;
        if (result.Error != ErrorCode.None || !after.Exists)
            return result;

        long stored = (before.Exists ? 0 : GroupSizes.Group(after.Id))
            + (before.Topics == after.Topics ? 0 : GroupSizes.Names(after.Topics) - GroupSizes.Names(before.Topics));
        bool isUnchangedOrLeave = before.Members == after.Members || after.Members.Count < before.Members.Count;
        long members = isUnchangedOrLeave ? 0 : MembersOf(after) - MembersOf(before);
        if (Admit(after.Id, client, stored, members, after.Members.Count == before.Members.Count) is { } refusal)
            return ShareResult.Failed(after.Id, ErrorCode.PolicyViolation, refusal);

        growth = stored + members;
        return result;

        static long MembersOf(ShareGroup group) => group.Members.Values.Sum(each => GroupSizes.Share(group.Id, each))
            + group.Assignments.Values.Sum(each => (long)each.Partitions.Count * GroupSizes.AssignedPartition);
    }

    // A group that has filled the budget must not also use up the reserve that other groups need.
    private string? Admit(
        string group, BudgetClient client, long stored, long members, bool isKnownMember, long unstored = 0)
    {
        (string owner, bool exists) = (FairShare.OwnerOf(group), table.Contains(group));
        bool isSmall = table.MemberBytesOf(group) + unstored < budgets.Members.Limit / 4;
        ClientShare share = exists ? ClientShare.OfOwner : budgets.NewGroups.ShareOf(group, client);
        string? refusal = _groups.Admit(owner, stored, exists, share)
            ?? _members.Admit(owner, members, isKnownMember || (exists && isSmall), share);
        if (!exists && stored > 0 && refusal is null)
            budgets.NewGroups.Count(group, client);
        return refusal;
    }

    private long NewGroup(string group) => table.Contains(group) ? 0 : GroupSizes.Group(group);

    private long AssignmentOf(IEnumerable<string> names) => names.Sum(name =>
        topics.Current.Shapes.TryGetValue(name, out TopicShape shape)
            ? GroupSizes.Name(name) + ((long)shape.Partitions * GroupSizes.AssignedPartition)
            : 0);
}
