using Broker.Client;
using Broker.Model;
using Broker.Protocol;

namespace Broker.Testing.Waits;

/// <summary>Finds the records of a topic that a consumer group has not committed.</summary>
internal sealed class GroupCheck(TestCluster cluster, BrokerClient client, string group, string topic)
{
    // A record that is known to exist. The group lags until it commits a higher offset.
    private readonly Dictionary<TopicPartition, Offset> _records = [];

    public async Task<string?> FindObstacleAsync(CancellationToken token)
    {
        TopicPartition[] partitions = cluster.PartitionsOf(topic);
        if (partitions.Length == 0)
            return "the topic does not exist";

        // Read first, so that only an open transaction can keep the stable end below it.
        var written = await client.Partitions
            .ListOffsetsAsync(partitions, StartPosition.Latest, Isolation.ReadUncommitted, token).ConfigureAwait(false);
        var ends = await client.Partitions
            .ListOffsetsAsync(partitions, StartPosition.Latest, Isolation.ReadCommitted, token).ConfigureAwait(false);
        var starts = await client.Partitions
            .ListOffsetsAsync(partitions, StartPosition.Earliest, token: token).ConfigureAwait(false);
        Dictionary<TopicPartition, Offset> committed = [];
        string members = "the group does not exist";
        try
        {
            var described = await client.Groups.DescribeAsync(group, token).ConfigureAwait(false);
            committed = new(await client.Groups.ListOffsetsAsync(group, token).ConfigureAwait(false));
            members = $"the group is {described.State}, with {described.Members.Count} member(s)";
        }
        catch (RequestException missing) when (missing.Code == ErrorCode.GroupIdNotFound)
        {
            // It may not have joined yet.
        }

        List<string> lagging = [];
        foreach (TopicPartition partition in partitions)
        {
            bool hasCommit = committed.TryGetValue(partition, out Offset offset);
            Offset from = Offset.Max(offset, starts[partition]), end = ends[partition];
            if (from < end && await HasRecordAsync(partition, from, end, token).ConfigureAwait(false))
                lagging.Add($"{partition} ends at {end}, and {(hasCommit ? offset : "nothing")} is committed");
            else if (Offset.Max(from, end) < written[partition])
                lagging.Add($"{partition} has an open transaction at {end}");
        }

        return lagging.Count == 0 ? null : string.Join("; ", [.. lagging, members]);
    }

    // Transaction markers and aborted records have offsets too, which a consumer may never commit.
    private async Task<bool> HasRecordAsync(TopicPartition partition, Offset from, Offset end, CancellationToken token)
    {
        if (_records.TryGetValue(partition, out Offset known) && known >= from)
            return true;

        Consumer consumer = client.CreateConsumer();
        await using (consumer.ConfigureAwait(false))
        {
            Dictionary<TopicPartition, StartPosition> start = new() { [partition] = StartPosition.At(from) };
            await consumer.AssignAsync(start, token).ConfigureAwait(false);
            var records = consumer.ReadUntilAsync(new Dictionary<TopicPartition, Offset> { [partition] = end }, token);
            if (await records.FirstOrDefaultAsync(token).ConfigureAwait(false) is not { } record)
                return false;
            _records[partition] = record.Offset;
            return true;
        }
    }
}
