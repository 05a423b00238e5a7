using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Server.Controller;
using Broker.Server.Routing;
using Broker.Server.Routing.Requests;
using Broker.Server.Security;
using Broker.Server.Services;

namespace Broker.Server.Admin;

/// <summary>Administers one topic at a time, including the state on its partitions' leaders. Thread-safe.</summary>
internal sealed class TopicAdmin(
    IClusterView cluster, MetadataService metadata, TopicService topics, LogRequests logs, Authorizer authorizer)
{
    /// <summary>Covers a failover of the metadata leader and the first elections of new partitions.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(24);

    /// <summary>The topics that the caller may describe.</summary>
    public async Task<IEnumerable<TopicImage>> ListAsync(CallContext call) =>
        (await metadata.DescribeAsync(call, null, autoCreate: false)).Select(each => each.Topic!);

    public async Task<TopicImage> DescribeAsync(CallContext call, string topic)
    {
        DescribedTopic found = (await metadata.DescribeAsync(call, [topic], autoCreate: false))[0];
        AdminException.ThrowIfFailed($"Topic '{topic}'", found.Error);
        return found.Topic!;
    }

    public PartitionReplicas[] PartitionsOf(TopicImage topic) => [.. topic.Partitions.Select((_, index) =>
    {
        var listing = PartitionListing.Of(cluster, topic, index, electedLeadersOnly: true);
        var partition = new PartitionReplicas(index, listing.Leader.Leader, listing.Leader.Epoch, [], [], []);
        listing.FillReplicas(partition.Replicas, partition.InSync, partition.Offline);
        return partition;
    })];

    /// <summary>The log start and end offsets by partition. Omits partitions without a leader.</summary>
    public async Task<Dictionary<int, (long? Start, long? End)>> FindBoundsAsync(
        CallContext call, string topic, IEnumerable<PartitionReplicas> partitions)
    {
        call = call with { Timeout = LogRequests.ElectionTimeout };
        var led = partitions.Where(p => p.Leader != BrokerId.None).Select(p => new TopicPartition(topic, p.Index));
        var starts = await logs.FindOffsetsAsync(call, led, ReadPosition.Earliest);
        var ends = await logs.FindOffsetsAsync(call, starts.Keys, ReadPosition.Latest);
        return starts.ToDictionary(
            each => each.Key.Partition,
            (long?, long?) (each) => (each.Value, ends.TryGetValue(each.Key, out long end) ? end : null));
    }

    public async Task<TopicId> CreateAsync(CallContext call, TopicWish topic)
    {
        ChangeResult result = (await topics.CreateAsync(ToMutate(call), [topic], validateOnly: false))[0];
        AdminException.ThrowIfFailed(result);
        return result.Decision!.Id;
    }

    public async Task AddPartitionsAsync(CallContext call, string topic, int total)
    {
        ChangeResult result = (await topics.CreatePartitionsAsync(
            ToMutate(call), [new(topic, total, [])], validateOnly: false))[0];
        AdminException.ThrowIfFailed(result);
    }

    public async Task DeleteAsync(CallContext call, string topic)
    {
        ChangeResult result = (await topics.DeleteAsync(ToMutate(call), [topic])).Single().Result;
        AdminException.ThrowIfFailed($"Topic '{topic}'", result);
    }

    /// <summary>Deletes records, and returns the number of their offsets.</summary>
    /// <param name="partition">Null for all.</param>
    /// <param name="before">The first offset to keep; null for the end of the log.</param>
    public async Task<long> PurgeAsync(CallContext call, string name, int? partition, long? before)
    {
        TopicImage topic = await DescribeAsync(call, name);
        int[] partitions = partition is { } only ? [only] : [.. Enumerable.Range(0, topic.Partitions.Count)];

        // All bounds come first: without a leader nothing is deleted, and later records are kept.
        long[] starts = await logs.RequireOffsetsAsync(call, name, partitions, ReadPosition.Earliest);
        long[] ends = await logs.RequireOffsetsAsync(call, name, partitions, ReadPosition.Latest);
        if (before < 0 || before > ends.Min())
        {
            throw new AdminException(
                ErrorCode.InvalidRequest, $"'{before}' is not valid for before. Use 0 to {ends.Min()}.");
        }

        long deleted = 0;
        foreach ((int index, long start, long end) in partitions.Zip(starts, ends.Select(each => before ?? each)))
        {
            if (end <= start)
                continue;
            string done = deleted > 0 ? $"Only the partitions before {name}-{index} were purged. " : "";
            ErrorCode error = await logs.DeleteRecordsAsync(call, topic, index, end);
            Refusal? denial = error == ErrorCode.PolicyViolation
                && ProtectionGuard.Refuse(cluster.Image, name, Removal.DeleteRecords) is { } refusal
                    ? authorizer.Redact(call, refusal)
                    : null;
            AdminException.ThrowIfFailed($"{done}Purging {name}-{index} failed", denial is null ? error : denial);
            deleted += cluster.Image.GapsOf(new PartitionId(topic.Id, index)).Distance(start, end);
        }

        return deleted;
    }

    private static CallContext ToMutate(in CallContext call) =>
        call with { Timeout = Timeout, RefusesOverQuota = true };
}

/// <param name="Leader">None while the partition is offline.</param>
internal sealed record PartitionReplicas(
    int Index, BrokerId Leader, Term Epoch, List<BrokerId> Replicas, List<BrokerId> InSync, List<BrokerId> Offline);
