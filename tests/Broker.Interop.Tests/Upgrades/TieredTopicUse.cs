using System.Text.Json.Nodes;
using Broker.Client;
using Broker.Interop.Tests.Cluster;
using Broker.Model;
using Xunit;

namespace Broker.Interop.Tests.Upgrades;

/// <summary>
/// A tiered topic without local retention. Each round adds records, waits until every replica has evicted them, and
/// reads the whole topic from the store.
/// </summary>
internal sealed class TieredTopicUse : IFeatureUse
{
    private const string Topic = "archive";
    private const int RecordsPerRound = 3;
    private const int RecordBytes = 32 << 10;

    private static readonly TopicPartition Partition = new(Topic, 0);

    private readonly List<string> _written = [];

    public void Configure(JsonObject settings) => settings["remote.log.upload.interval.ms"] = 100;

    public Task CreateAsync(Round round) =>
        round.CreateTopicAsync(Topic, new() { ["remote.storage.enable"] = "true", ["local.retention.bytes"] = "0" });

    public async Task RunAsync(Round round)
    {
        string[] values =
            [.. Enumerable.Range(_written.Count, RecordsPerRound).Select(i => $"{i} ".PadRight(RecordBytes, '.'))];
        await round.SendAsync(Topic, values);
        _written.AddRange(values);
        await WaitForEvictionAsync(round);

        BrokerProcess leader = round.Cluster.Broker(round.Leader);
        double before = await BrokerMetrics.DownloadedBytesAsync(leader, round.Token);

        // A busy machine can move the leadership, and the metrics endpoint caches its response for a moment.
        await round.UntilAsync($"broker {leader.Id} to serve the records from the store", async () =>
        {
            await Leadership.MoveAsync(round, topic => topic == Topic);
            Assert.Equal(_written, (await round.ReadAllAsync<string>(Topic)).Select(record => record.Value));
            double downloaded = await BrokerMetrics.DownloadedBytesAsync(leader, round.Token) - before;
            return downloaded >= RecordsPerRound * RecordBytes;
        });
    }

    private async Task WaitForEvictionAsync(Round round)
    {
        // A restore skips offsets, so the log end is not the number of records.
        var ends = await round.Client.Partitions.ListOffsetsAsync(
            [Partition], StartPosition.Latest, token: round.Token);
        await round.UntilAsync("the leader to upload and evict all records", async () =>
            (await round.Client.Partitions.ListTieredOffsetsAsync([Partition], round.Token))[Partition] is var offsets
            && offsets.LatestTiered?.Value == ends[Partition].Value - 1
            && offsets.EarliestLocal == ends[Partition]);
        foreach (BrokerDescription broker in (await round.Client.Admin.DescribeClusterAsync(round.Token)).Brokers)
        {
            await round.UntilAsync($"broker {broker.Id} to evict all records", async () =>
                (await round.Client.Disks.DescribeAsync(broker, round.Token)).Replicas[Partition] < RecordBytes);
        }
    }
}
