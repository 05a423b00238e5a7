using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Admin.Draining;
using Broker.Protocol.Admin.Restoring;
using Broker.Protocol.Messages;

namespace Broker.Chaos.Harness.Operators;

/// <summary>Reads the state of the resources with one prefix, as any client could.</summary>
internal sealed class ViewReader(OperatorCalls calls, string prefix)
{
    public const string ConsumerGroup = "readers";

    /// <summary>Fails with a retry while a restore runs, so one that never ends is a violation.</summary>
    public async Task<ClusterView> ReadAsync()
    {
        // This operation waits until the broker has all committed metadata.
        await calls.RunAsync(DrainOperations.Describe, new(new BrokerId(999)));
        MetadataResponse metadata = await calls.SendAsync(new MetadataRequest { Topics = null }, 12);
        ListRestoresResponse running = await calls.RunAsync(RestoreOperations.List, new());
        if (running.Restores.FirstOrDefault(each => IsOwn(each.Topic)) is { } restore)
            throw new RetryException($"the restore is still running: {restore}");

        var topics = metadata.Topics.Where(each => IsOwn(each.Name!)).OrderBy(t => t.Name, StringComparer.Ordinal);
        IEnumerable<string> names = topics.Select(topic => topic.Name!);
        var configs = await ConfigsAsync(OperatorCalls.TopicResource, names);
        return new(
            [
                .. topics.Select(topic => new TopicView(
                    topic.Name!, topic.TopicId,
                    [.. topic.Partitions.OrderBy(each => each.PartitionIndex).Select(each => each.LeaderId)],
                    configs[topic.Name!])),
            ],
            await ConfigsAsync(OperatorCalls.GroupResource, names.Union(StepGenerator.Names.Select(n => prefix + n))));
    }

    public async Task<ClusterView> AddRecordsAsync(ClusterView view)
    {
        List<StoredMessage> all = [];
        foreach (TopicView topic in view.Topics.OrderBy(each => !each.IsQueue))
        {
            long[] starts = topic.IsQueue ? await QueueStartsAsync(topic) : new long[topic.Partitions];
            foreach ((int partition, long start) in starts.Index())
                all.AddRange((await ReadAsync(topic, partition)).Select(r => r with { IsLive = r.Offset >= start }));
        }

        foreach (string group in all.Select(each => each.FailedIn).OfType<string>().Distinct().ToArray())
        {
            Dictionary<TopicPartition, long> redriven = await OffsetsAsync(group + ".redrive");
            all = all.ConvertAll(each => each.FailedIn == group && each.Offset < redriven.GetValueOrDefault(each.At)
                ? each with { IsLive = false }
                : each);
        }

        return view with { Records = [.. all], Committed = await OffsetsAsync(prefix + ConsumerGroup) };
    }

    private bool IsOwn(string name) => name.StartsWith(prefix, StringComparison.Ordinal);

    private async Task<Dictionary<string, Dictionary<string, string?>>> ConfigsAsync(
        sbyte type, IEnumerable<string> names)
    {
        DescribeConfigsRequest request = new();
        foreach (string name in names)
            request.Resources.Add(new() { ResourceType = type, ResourceName = name, ConfigurationKeys = null });
        DescribeConfigsResponse response = await calls.SendAsync(request, 4);
        foreach (var result in response.Results)
            OperatorCalls.CheckPartition(result.ErrorCode, result.ErrorMessage);
        return response.Results.ToDictionary(
            result => result.ResourceName, result => result.Configs.ToDictionary(c => c.Name, c => c.Value));
    }

    private async Task<long[]> QueueStartsAsync(TopicView queue)
    {
        DescribeShareGroupOffsetsRequest request = new() { Groups = { new() { GroupId = queue.Name, Topics = null } } };
        var group = (await calls.ToCoordinatorAsync(queue.Name, request, 1)).Groups[0];
        OperatorCalls.Check(group.ErrorCode, group.ErrorMessage);
        var found = group.Topics.Where(each => each.TopicId == queue.Id).SelectMany(each => each.Partitions).ToList();
        found.ForEach(each => OperatorCalls.CheckPartition(each.ErrorCode, each.ErrorMessage));
        return found.Count == queue.Partitions
            ? [.. found.OrderBy(each => each.PartitionIndex).Select(each => each.StartOffset)]
            : throw new RetryException($"the coordinator knows {found.Count} partitions of {queue.Name}");
    }

    private async Task<Dictionary<TopicPartition, long>> OffsetsAsync(string group)
    {
        OffsetFetchRequest request = new() { GroupId = group, Topics = null, RequireStable = true };
        OffsetFetchResponse response = await calls.ToCoordinatorAsync(group, request, 7);
        OperatorCalls.Check(response.ErrorCode);
        Dictionary<TopicPartition, long> offsets = [];
        foreach (var (topic, partition) in response.Topics.SelectMany(t => t.Partitions, (t, part) => (t.Name, part)))
        {
            OperatorCalls.CheckPartition(partition.ErrorCode);
            offsets[new(topic, partition.PartitionIndex)] = partition.CommittedOffset;
        }

        return offsets;
    }

    private async Task<List<StoredMessage>> ReadAsync(TopicView topic, int partition)
    {
        (TopicPartition at, BrokerId leader) = (new(topic.Name, partition), topic.Leaders[partition]);
        ListOffsetsRequest list = new() { Topics = { new() { Name = topic.Name } } };
        list.Topics[0].Partitions.Add(new() { PartitionIndex = partition, Timestamp = -2 });
        var earliest = (await calls.SendAsync(list, 7, leader)).Topics[0].Partitions[0];
        OperatorCalls.CheckPartition(earliest.ErrorCode, $"{at}");

        List<StoredMessage> records = [];
        for (long next = earliest.Offset, emptyFetches = 0; emptyFetches < 5;)
        {
            // Records in remote storage arrive only if the fetch waits.
            FetchRequest fetch = new() { IsolationLevel = 1, MinBytes = 1, MaxWaitMs = emptyFetches > 0 ? 500 : 0 };
            fetch.Topics.Add().TopicId = topic.Id;
            fetch.Topics[0].Partitions.Add(
                new() { Partition = partition, FetchOffset = next, PartitionMaxBytes = 1 << 20 });
            var data = (await calls.SendAsync(fetch, 16, leader)).Responses[0].Partitions[0];
            if (data.ErrorCode == ErrorCode.OffsetOutOfRange)
                break;
            OperatorCalls.CheckPartition(data.ErrorCode, $"{at}");
            var (page, end) = MessageFormat.Read(at, data.Records.Memory, data.AbortedTransactions);
            records.AddRange(page.Where(each => each.Offset >= next));
            (emptyFetches, next) = end > next ? (0, end) : (emptyFetches + 1, next);
            if (next >= data.HighWatermark)
                return records;
        }

        throw new RetryException($"{at} cannot be read from its start to its end");
    }
}
