using System.Globalization;
using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Server.Configuration.Live;
using Broker.Server.Controller;
using Broker.Server.Routing;
using Broker.Server.Routing.Requests;
using Broker.Server.Security;
using Broker.Server.Services;

namespace Broker.Server.Admin;

/// <summary>Administers one topic at a time, including the state on its partitions' leaders. Thread-safe.</summary>
internal sealed class TopicAdmin(
    IClusterView cluster, MetadataService metadata, TopicService topics, LogRequests logs, LiveOptions options,
    Authorizer authorizer)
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

    /// <summary>The replicas that a write with acks=all needs, apart from a majority.</summary>
    public int MinInSyncOf(TopicImage topic) => InternalTopics
        .Writable(topic, options.At(cluster.Image).Topics.Configs.SettingsOf(topic)).MinInSyncReplicas;

    /// <summary>
    /// Refuses a new topic or queue that would refuse every write with acks=all. Kafka's own request allows one.
    /// </summary>
    /// <param name="factor">Null for the default.</param>
    public void RequireWritable(
        CallContext call, string name, int? factor, IReadOnlyDictionary<string, string?> configs)
    {
        // The creation itself reports these.
        if (cluster.Image.FindTopic(name) is not null
            || topics.CheckCreation(call, new(name, default, -1, -1, [], []), isNamedTwice: false) is not null)
        {
            return;
        }

        int replicas = factor ?? options.At(cluster.Image).Topics.ReplicationFactorFor(DefaultReplication.SafeFactor);
        const string Config = TopicConfigTable.MinInSyncReplicas;
        if (configs.GetValueOrDefault(Config) is not { } own
            || !int.TryParse(own, CultureInfo.InvariantCulture, out int required))
        {
            required = options.At(cluster.Image).Topics.MinInSyncReplicas;
        }

        if (replicas < required)
        {
            throw new AdminException(
                ErrorCode.InvalidReplicationFactor,
                $"With {CountText.Of(replicas, "replica")}, it would refuse every write, because {Config} is "
                + $"{required}. Use more replicas, or add the config {Config}={replicas}.");
        }
    }

    public async Task<TopicId> CreateAsync(CallContext call, TopicWish topic, bool isDryRun)
    {
        ChangeResult result = (await topics.CreateAsync(ToMutate(call), [topic], validateOnly: isDryRun))[0];
        AdminException.ThrowIfFailed(result);
        return isDryRun ? TopicId.Empty : result.Decision!.Id;
    }

    public async Task AddPartitionsAsync(CallContext call, string topic, int total, bool isDryRun)
    {
        ChangeResult result = (await topics.CreatePartitionsAsync(
            ToMutate(call), [new(topic, total, [])], validateOnly: isDryRun))[0];
        AdminException.ThrowIfFailed(result);
    }

    public async Task DeleteAsync(CallContext call, string topic)
    {
        ChangeResult result = (await topics.DeleteAsync(ToMutate(call), [topic])).Single().Result;
        AdminException.ThrowIfFailed($"Topic '{topic}'", result);
    }

    /// <summary>The records that a purge would delete. Omits the partitions that would lose none.</summary>
    /// <param name="ends">The first offset to keep, by partition; null for the end of the log.</param>
    public async Task<PurgedRange[]> PlanPurgeAsync(CallContext call, string name, Dictionary<int, long?> ends)
    {
        TopicImage topic = await DescribeAsync(call, name);
        int[] partitions = [.. ends.Keys.Order()];
        long[] starts = await logs.RequireOffsetsAsync(call, name, partitions, ReadPosition.Earliest);
        long[] latest = await logs.RequireOffsetsAsync(call, name, partitions, ReadPosition.Latest);
        List<PurgedRange> ranges = [];
        foreach ((int index, long start, long last) in partitions.Zip(starts, latest))
        {
            long end = ends[index] ?? last;
            if (end < 0 || end > last)
                throw AdminException.Invalid($"'{end}' is not valid for before. Use 0 to {last}.");
            PartitionId id = new(topic.Id, index);
            if (end > start)
                ranges.Add(new(index, start, end, cluster.Image.GapsOf(id).Distance(start, end)));
        }

        return [.. ranges];
    }

    /// <summary>Deletes records, and returns the number of their offsets.</summary>
    /// <param name="ends">As for <see cref="PlanPurgeAsync"/>.</param>
    public async Task<long> PurgeAsync(CallContext call, string name, Dictionary<int, long?> ends)
    {
        TopicImage topic = await DescribeAsync(call, name);

        // All bounds come first: without a leader nothing is deleted, and later records are kept.
        long deleted = 0;
        foreach ((int index, _, long end, long offsets) in await PlanPurgeAsync(call, name, ends))
        {
            string done = deleted > 0 ? $"Only the partitions before {name}-{index} were purged. " : "";
            ErrorCode error = await logs.DeleteRecordsAsync(call, topic, index, end);
            Refusal? denial = error == ErrorCode.PolicyViolation
                && ProtectionGuard.Refuse(cluster.Image, name, Removal.DeleteRecords) is { } refusal
                    ? authorizer.Redact(call, refusal)
                    : null;
            AdminException.ThrowIfFailed($"{done}Purging {name}-{index} failed", denial is null ? error : denial);
            deleted += offsets;
        }

        return deleted;
    }

    private static CallContext ToMutate(in CallContext call) =>
        call with { Timeout = Timeout, RefusesOverQuota = true };
}

/// <param name="Before">The first offset that stays.</param>
/// <param name="Offsets">Their number, without those that a recovery has skipped.</param>
internal sealed record PurgedRange(int Partition, long From, long Before, long Offsets);

/// <param name="Leader">None while the partition is offline.</param>
internal sealed record PartitionReplicas(
    int Index, BrokerId Leader, Term Epoch, List<BrokerId> Replicas, List<BrokerId> InSync, List<BrokerId> Offline);
