using Broker.Metadata;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Replication;
using Broker.Server.Controller;
using Broker.Server.Groups.Streams;
using Broker.Server.Queues.Routing;
using Broker.Server.Queues.Services;
using Broker.Server.Routing;
using Broker.Server.Routing.Requests;
using Broker.Server.Security;
using Broker.Server.Services;

namespace Broker.Server.Admin;

/// <summary>Lists, describes, deletes and resets groups, whichever broker coordinates them. Thread-safe.</summary>
internal sealed class GroupAdmin(
    IClusterView cluster,
    GroupRequests groups,
    ShareGroupRequests shares,
    LogRequests logs,
    Authorizer authorizer,
    AuditLog audit)
{
    private const int GroupsPerCall = 500;

    /// <summary>A list must not wait for a failover.</summary>
    private static readonly TimeSpan CountTimeout = TimeSpan.FromSeconds(3);

    /// <summary>For a coordinator that is being elected, or is loading its groups.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(15);

    /// <param name="types">Empty for groups of all types.</param>
    /// <returns>The visible groups, and the live brokers whose groups are missing.</returns>
    public async Task<(CoordinatedGroup[] Groups, BrokerId[] Unavailable)> ListAsync(
        CallContext call, params string[] types)
    {
        BrokerId[] brokers = [.. cluster.Image.Brokers.Keys.Where(cluster.IsAlive).Order()];
        var lists = Array.ConvertAll(
            brokers, broker => groups.ListAsync(call with { Timeout = Timeout }, broker, types));
        await Waiting.AllAsync(lists);

        // Two brokers may list a group whose coordinator is moving.
        return (
            [.. lists.SelectMany(list => list.Result ?? []).DistinctBy(group => group.Id)],
            [.. brokers.Where((_, i) => lists[i].Result is null)]);
    }

    /// <summary>
    /// The brokers that are down and whose groups no other broker has taken over, so that a list lacks them.
    /// </summary>
    public IEnumerable<BrokerId> FindLostCoordinators()
    {
        if (cluster.Image.FindTopic(InternalTopics.ConsumerOffsets) is not { } offsets)
            return [];
        return Enumerable.Range(0, offsets.Partitions.Count).Where(index => cluster.IsOffline(offsets, index))
            .SelectMany(index => offsets.Partitions[index].Target).Distinct()
            .Where(broker => !cluster.IsAlive(broker) || cluster.IsUnreachable(broker));
    }

    /// <summary>Omits the groups that the caller may not describe, or whose coordinator does not respond.</summary>
    public async Task<Dictionary<string, int>> CountMembersAsync(CallContext call, IEnumerable<CoordinatedGroup> listed)
    {
        ILookup<bool, CoordinatedGroup> isEmpty = listed
            .Where(each => authorizer.Allows(call, AclOperation.Describe, Resource.Group(each.Id)))
            .ToLookup(each => each.State == "Empty");
        Dictionary<string, int> counts = isEmpty[true].ToDictionary(each => each.Id, _ => 0);
        foreach (var ofBroker in isEmpty[false].GroupBy(each => (each.Coordinator, each.IsShare), each => each.Id))
        {
            foreach (string[] ids in ofBroker.Chunk(GroupsPerCall))
            {
                var found = await groups.CountMembersAsync(
                    call with { Timeout = CountTimeout }, ofBroker.Key.Coordinator, ids, ofBroker.Key.IsShare);
                if (found is [])
                    break;
                foreach ((string group, int members) in found)
                    counts[group] = members;
            }
        }

        return counts;
    }

    /// <returns>The members, and each partition that has a committed offset or is assigned.</returns>
    public async Task<(GroupMembership Group, ConsumedPartition[] Partitions)> DescribeAsync(
        CallContext call, string group)
    {
        call = ForCoordinator(call, group);
        GroupMembership found = await groups.DescribeAsync(call, group);
        var committed = (await groups.FetchOffsetsAsync(call, group)).ToDictionary(p => p.Key, p => p.Value.Offset);
        var owners = found.Members.SelectMany(member => member.Assignment, (member, each) => (each, member.Id))
            .DistinctBy(owned => owned.each).ToDictionary();
        TopicPartition[] partitions = [.. owners.Keys.Union(committed.Keys)];

        call = call with { Timeout = LogRequests.ElectionTimeout };
        var ends = await logs.FindOffsetsAsync(call, partitions, ReadPosition.Latest);
        var starts = await logs.FindOffsetsAsync(
            call, partitions.Where(each => Find(ends, each) > (Find(committed, each) ?? 0)), ReadPosition.Earliest);
        return (found, Array.ConvertAll(partitions, each => new ConsumedPartition(
            each, Find(committed, each), Find(starts, each), Find(ends, each), owners.GetValueOrDefault(each))
        {
            Gaps = cluster.Image.GapsOf(each),
        }));

        static long? Find(Dictionary<TopicPartition, long> offsets, TopicPartition partition) =>
            offsets.TryGetValue(partition, out long offset) ? offset : null;
    }

    public async Task<(GroupMembership Group, QueuePartition[] Partitions)> DescribeShareAsync(
        CallContext call, string group)
    {
        call = ForCoordinator(call, group);
        return (await shares.DescribeAsync(call, group), await shares.FetchBacklogAsync(call, group));
    }

    /// <summary>Null unless the group is a streams group.</summary>
    public async Task<StreamsDetails?> DescribeStreamsAsync(CallContext call, string group, GroupMembership found) =>
        found.ProtocolType == StreamsState.Type
            ? await groups.DescribeStreamsAsync(ForCoordinator(call, group), group)
            : null;

    public Task DeleteAsync(CallContext call, string group) => groups.DeleteAsync(ForCoordinator(call, group), group);

    /// <summary>A dry run sees only assignments, so the coordinator may still find a subscription.</summary>
    /// <returns>The offsets that the group had in the topic.</returns>
    public async Task<ConsumedPartition[]> DeleteOffsetsAsync(
        CallContext call, string group, string topic, bool isDryRun)
    {
        ConsumedPartition[] partitions =
        [
            .. (await DescribeAsync(call, group)).Partitions
                .Where(each => each.Partition.Topic == topic).OrderBy(each => each.Partition.Partition),
        ];
        if (partitions.Any(each => each.Member is not null))
            throw GroupRequests.Subscribed(group, topic);
        if (partitions is [])
            throw new AdminException(ErrorCode.ResourceNotFound, $"Group '{group}' has no offsets in '{topic}'.");
        if (!isDryRun)
        {
            await groups.DeleteOffsetsAsync(
                ForCoordinator(call, group), group, topic, partitions.Select(each => each.Partition.Partition));
        }

        return partitions;
    }

    /// <summary>Resets the offsets of a group that exists and has no members.</summary>
    public async Task<(int Partition, long? From, long To)[]> ResetAsync(CallContext call, OffsetResetSpec reset)
    {
        (string group, string topic) = (reset.Group, reset.Topic.Name);
        call = ForCoordinator(call, group);
        var found = await (reset.IsShare ? shares.DescribeAsync(call, group) : groups.DescribeAsync(call, group));
        if (found.Members.Length > 0)
            GroupRequests.Check(group, ErrorCode.NonEmptyGroup, null);

        Dictionary<TopicPartition, long?> current = reset.IsShare
            ? (await shares.FetchBacklogAsync(call, group))
                .ToDictionary(p => new TopicPartition(p.Topic, p.Partition), p => p.StartOffset)
            : (await groups.FetchOffsetsAsync(call, group)).ToDictionary(p => p.Key, long? (p) => p.Value.Offset);
        ReadPosition[] targets = await FindTargetsAsync(call with { Timeout = LogRequests.ElectionTimeout }, reset);
        if (!reset.IsDryRun && targets.Length > 0)
            await ApplyAsync(call with { Cancellation = AuditLog.Uncancelled }, reset, targets);
        return [.. targets.Select(p => (p.Partition, current.GetValueOrDefault(new(topic, p.Partition)), p.Offset))];
    }

    private async Task ApplyAsync(CallContext call, OffsetResetSpec reset, ReadPosition[] targets)
    {
        if (reset.IsShare)
        {
            await shares.ResetAsync(call, reset.Group, reset.Topic.Name, targets);
            return;
        }

        // The coordinator sees an ordinary commit, which it may take for a consumer's.
        await groups.CommitAsync(call, reset.Group, reset.Topic.Name, targets);
        audit.Changed(call, "ResetOffsets", $"{Resource.Group(reset.Group)}", reset.Topic.Name);
    }

    private async Task<ReadPosition[]> FindTargetsAsync(CallContext call, OffsetResetSpec reset)
    {
        AdminException.ThrowIfFailed(authorizer.Denial(call, AclOperation.Describe, Resource.Topic(reset.Topic.Name)));
        int[] partitions = [.. reset.Partitions.Order()];

        // The ends come first, so that a record written in between is not skipped.
        long[] ends = await FindAsync(ReadPosition.Latest);
        long[] found = await FindAsync(reset.Offsets is null ? reset.Timestamp : ReadPosition.Earliest);
        return
        [
            .. from each in partitions.Zip(found, ends)
               let offset = reset.Offsets?[each.First] ?? (each.Second < 0 ? each.Third : each.Second)
               select new ReadPosition(
                   each.First, reset.Offsets is null ? offset : Math.Max(each.Second, Math.Min(offset, each.Third))),
        ];

        Task<long[]> FindAsync(long time) => logs.RequireOffsetsAsync(call, reset.Topic.Name, partitions, time);
    }

    /// <summary>Authorizes as FindCoordinator does, because the lookup may create the offsets topic.</summary>
    private CallContext ForCoordinator(in CallContext call, string group)
    {
        AdminException.ThrowIfFailed(authorizer.Denial(call, AclOperation.Describe, Resource.Group(group)));
        return call with { Timeout = Timeout };
    }
}

/// <param name="Start">The log start offset, which is looked up only for a partition that lags.</param>
/// <param name="End">Null if the partition has no leader, or no longer exists.</param>
internal sealed record ConsumedPartition(
    TopicPartition Partition, long? Committed, long? Start, long? End, string? Member)
{
    public OffsetGaps Gaps { get; init; } = OffsetGaps.None;

    /// <summary>Deleted records and skipped offsets do not count. Without a commit, all others do.</summary>
    public long? Lag => End is { } end ? Gaps.Distance(Math.Max(Committed ?? 0, Start ?? 0), end) : null;
}

/// <param name="Partitions">Without duplicates.</param>
/// <param name="Offsets">For each of them, clamped to its range. Null uses the timestamp.</param>
/// <param name="Timestamp">Or earliest or latest. A time after the last record selects the end of the log.</param>
internal sealed record OffsetResetSpec(
    string Group, TopicImage Topic, int[] Partitions, Dictionary<int, long>? Offsets, long Timestamp)
{
    public bool IsShare { get; init; }

    public bool IsDryRun { get; init; }
}
