using Broker.Client;
using Broker.Client.Administration;
using Broker.Metadata;
using Broker.Model;
using Broker.Protocol.Messages;
using Broker.Server.Partitions;
using Broker.Testing;
using Broker.Tiering.Backups;
using Broker.Tiering.Tests.Backups;
using static Broker.Tiering.Tests.Backups.BackupSite;

namespace Broker.Tiering.Tests.Restoring;

/// <summary>What clients see of the offsets that a restore skips.</summary>
[Trait("Tier", "Default")]
public sealed class SkippedOffsetTests
{
    private const long Floor = 3 * OffsetFloor.Step;

    private static readonly TopicPartition Orders = new("orders", 0);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_position_among_lost_records_leads_to_the_first_new_one_after_each_restore()
    {
        using var site = new BackupSite();
        long point;
        await using (TestCluster old = await site.StartAsync("old", 1))
        await using (BrokerClient client = await old.ConnectAsync(Token))
        {
            await ClusterRestoreTests.CreateAsync(old, Orders.Topic);
            await SendAsync(client, Orders.Topic, "a", "b", "c");
            foreach ((string group, long offset) in ((string, long)[])[("lagging", 1), ("current", 3), ("ahead", 50)])
                await client.Groups.ResetAsync(group, [new(Orders, null, new Offset(offset))], Token);
            point = (await site.NextPointAsync()).Number;
        }

        foreach (long floor in (long[])[Floor, 2 * Floor])
        {
            await using TestCluster restored = await site.RestoreAsync($"at-{floor}", 1, point);
            await using BrokerClient client = await restored.ConnectAsync(Token);
            await restored.WaitForLeaderAsync(Orders.Topic, 0, Token);
            Assert.Equal([(1, 2), (floor, 0), (floor, 0)], await ProgressAsync(client));
            Assert.Empty(await ReadFromAsync(client, 50));

            await SendAsync(client, Orders.Topic, "d", "e");
            Assert.Equal([(1, 4), (floor, 2), (floor, 2)], await ProgressAsync(client));
            Assert.Equal(["b", "c", "d", "e"], await ReadFromAsync(client, 1));
            foreach (long lost in (long[])[3, 50, floor - Floor + 7, floor - 1])
                Assert.Equal(["d", "e"], await ReadFromAsync(client, lost));
            Assert.Equal(floor, await EndOfEpochAsync(client, 7));

            // As retention would: only the positions before the gap have lost records.
            await client.Admin.DeleteRecordsAsync(Orders, new Offset(floor), Token);
            Assert.Equal(["d", "e"], await ReadFromAsync(client, 50));
            await Assert.ThrowsAnyAsync<BrokerException>(() => ReadFromAsync(client, 1));
        }
    }

    [Fact]
    public async Task A_queue_counts_and_limits_only_its_jobs()
    {
        using var site = new BackupSite();
        await using (TestCluster old = await site.StartAsync("old", 1))
        await using (BrokerClient client = await old.ConnectAsync(Token))
        {
            await client.Queues.CreateAsync("jobs", new() { Partitions = 1, MaxLength = 4 }, Token);
            await client.Admin.AlterTopicConfigsAsync(
                "jobs", new Dictionary<string, string?> { [QueueConfigs.MaxBacklogBytes] = "100000" }, [], Token);
            await client.Queues.CreateAsync("idle", new() { Partitions = 1 }, Token);
            await SendAsync(client, "jobs", "a", "b");
            await site.NextPointAsync();
        }

        await using TestCluster restored = await site.RestoreAsync("new", 1);
        await using BrokerClient after = await restored.ConnectAsync(Token);
        await SendAsync(after, "jobs", "c", "d");
        await SendAsync(after, "idle", "e");
        var jobs = new PartitionId(restored[1].Node.Cluster!.Image.Topics["jobs"].Id, 0);

        Assert.Equal([0, 1, Floor, Floor + 1], (await ReadAsync(after, "jobs")).Select(each => each.Offset));
        Assert.Equal((4, 1), (await BacklogAsync("jobs"), await BacklogAsync("idle")));
        Assert.InRange(((Partition)restored[1].Node.Services!.Partitions.Find(jobs)!).BacklogBytes, 400, 10_000);
        Assert.Equal(["a", "b", "c", "d"], await ClusterRestoreTests.ReceiveAsync(after, 4));
        await UntilAsync("the jobs to finish", async () => await BacklogAsync("jobs") == 0);
        Assert.Equal(1, await after.Queues.PurgeAsync("idle", token: Token));

        async Task<long> BacklogAsync(string queue) =>
            (await after.Queues.DescribeAsync(queue, Token)).Partitions.Single().Backlog ?? -1;
    }

    [Fact]
    public async Task Skipped_offsets_are_not_finished_jobs()
    {
        var jobs = new TopicPartition("jobs", 0);
        using var site = new BackupSite();
        await using (TestCluster old = await site.StartAsync("old", 1))
        await using (BrokerClient client = await old.ConnectAsync(Token))
        {
            await client.Queues.CreateAsync(jobs.Topic, new() { Partitions = 1 }, Token);
            await SendAsync(client, jobs.Topic, "a", "b");
            await client.Groups.ResetAsync("audit", [new(jobs, null, Offset.Zero)], Token);
            await site.NextPointAsync();
        }

        await using TestCluster restored = await site.RestoreAsync("new", 1);
        await using BrokerClient after = await restored.ConnectAsync(Token);
        await SendAsync(after, jobs.Topic, "c");
        long? finished = (await after.Queues.ListOffsetsAsync(jobs.Topic, Token)).Single().Finished;
        long purged = await after.Queues.PurgeAsync(jobs.Topic, token: Token);

        Assert.Equal((0, 3, 3), (finished, purged, await after.Queues.TrimAsync(jobs.Topic, Token)));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_restored_topic_keeps_its_gap_out_of_the_lag(bool losesCluster)
    {
        using var site = new BackupSite();
        await using TestCluster first = await RestoreWithGapAsync(site);
        await using BrokerClient before = await first.ConnectAsync(Token);
        BackupPoint point = await site.NextPointAsync();
        await before.Admin.DeleteTopicAsync(Orders.Topic, Token);
        LoseOrPutBack(site, point);
        await before.Restores.StartAsync(new(Orders.Topic) { Point = point.Number, WithGroups = true }, Token);
        if (losesCluster)
        {
            await site.NextPointAsync();
            await first.DisposeAsync();
        }

        LoseOrPutBack(site, point);
        await using TestCluster? second = losesCluster ? await site.RestoreAsync("third", 1) : null;
        await using BrokerClient client = await (second ?? first).ConnectAsync(Token);
        await client.Restores.WaitAsync(Orders.Topic, null, Token);

        Assert.Equal([0, 1, 2, Floor, Floor + 1], (await ReadAsync(client, Orders.Topic)).Select(each => each.Offset));
        Assert.Equal([(1, 4), (Floor, 2), (Floor, 2)], await ProgressAsync(client));
        Assert.Equal(["b", "c", "d", "e"], await ReadFromAsync(client, 1));
        Assert.Equal(["d", "e"], await ReadFromAsync(client, 50));
    }

    [Theory]
    [InlineData(FeatureLevel.Floor)]
    [InlineData(FeatureLevel.Newest)]
    public async Task The_progress_of_a_topic_restore_leaves_out_the_gap(int level)
    {
        using var site = new BackupSite();
        site.Settings["metadata.founding.level"] = $"{level}";
        await using TestCluster cluster = await RestoreWithGapAsync(site);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        BackupPoint point = await site.NextPointAsync();
        await client.Admin.DeleteTopicAsync(Orders.Topic, Token);
        LoseOrPutBack(site, point);

        await client.Restores.StartAsync(new(Orders.Topic) { Point = point.Number }, Token);
        long remaining = 0;
        await UntilAsync("the leader's report", async () =>
            (remaining = (await client.Restores.ListAsync(Token)).Sum(each => each.RemainingOffsets)) > 0);

        Assert.Equal(5, remaining);
        Assert.Equal(level == FeatureLevel.Floor ? 0 : Floor, cluster[1].Node.Cluster!.Image.GapsOf(Orders).End);
    }

    [Fact]
    public async Task A_restored_queue_and_its_dead_letter_topic_keep_their_gaps_out_of_the_counts()
    {
        var letters = new TopicPartition("jobs.dlq", 0);
        using var site = new BackupSite();
        await using (TestCluster old = await site.StartAsync("old", 1))
        await using (BrokerClient before = await old.ConnectAsync(Token))
        {
            await before.Queues.CreateAsync("jobs", new() { Partitions = 1 }, Token);
            await SendAsync(before, "jobs", "a", "b");
            await SendAsync(before, letters.Topic, "x");
            await before.Groups.ResetAsync("audit", [new(letters, null, Offset.Zero)], Token);
            await site.NextPointAsync();
        }

        await using TestCluster cluster = await site.RestoreAsync("new", 1);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await SendAsync(client, "jobs", "c");
        await SendAsync(client, letters.Topic, "y");
        BackupPoint point = await site.NextPointAsync();
        await client.Queues.DeleteAsync("jobs", force: true, Token);

        await client.Restores.StartAsync(new("jobs") { Point = point.Number }, Token);
        await client.Restores.WaitAsync("jobs", null, Token);
        await client.Restores.WaitAsync(letters.Topic, null, Token);

        Assert.Equal(2, (await client.Groups.DescribeAsync("audit", Token)).Progress.Single().Lag);
        Assert.Equal(3, (await client.Queues.DescribeAsync("jobs", Token)).Partitions.Single().Backlog);
        Assert.Equal(0, (await client.Queues.ListOffsetsAsync("jobs", Token)).Single().Finished);
        Assert.Equal(["a", "b", "c"], await ClusterRestoreTests.ReceiveAsync(client, 3));
    }

    /// <summary>A restored cluster whose topic has three records before the gap and two after it.</summary>
    internal static async Task<TestCluster> RestoreWithGapAsync(BackupSite site, params (string, string?)[] configs)
    {
        await using (TestCluster old = await site.StartAsync("old", 1))
        await using (BrokerClient client = await old.ConnectAsync(Token))
        {
            await ClusterRestoreTests.CreateAsync(old, Orders.Topic, configs);
            await SendAsync(client, Orders.Topic, "a", "b", "c");
            foreach ((string group, long offset) in ((string, long)[])[("lagging", 1), ("current", 3), ("ahead", 50)])
                await client.Groups.ResetAsync(group, [new(Orders, null, new Offset(offset))], Token);
            await site.NextPointAsync();
        }

        TestCluster restored = await site.RestoreAsync("new", 1);
        await using BrokerClient after = await restored.ConnectAsync(Token);
        await SendAsync(after, Orders.Topic, "d", "e");
        return restored;
    }

    private static void LoseOrPutBack(BackupSite site, BackupPoint point)
    {
        foreach (LogChunk chunk in BackupOf(point, Orders.Topic).Chunks)
            site.Corrupt(chunk.Object.Key, chunk.Object.Position);
    }

    private static async Task SendAsync(BrokerClient client, string topic, params string[] values)
    {
        await using var producer = client.CreateProducer<string, string>();
        foreach (string value in values)
            await producer.SendAsync(topic, "key", value, Token);
    }

    private static async Task<List<(long Committed, long Lag)>> ProgressAsync(BrokerClient client)
    {
        List<(long, long)> all = [];
        foreach (string group in (string[])["lagging", "current", "ahead"])
        {
            var progress = (await client.Groups.DescribeAsync(group, Token)).Progress.Single();
            all.Add((progress.Committed!.Value.Value, progress.Lag!.Value));
        }

        return all;
    }

    /// <summary>Fails if the broker makes the consumer reset its position.</summary>
    private static async Task<List<string>> ReadFromAsync(BrokerClient client, long offset)
    {
        var ends = await client.Partitions.ListOffsetsAsync([Orders], StartPosition.Latest, token: Token);
        await using var consumer = client.CreateConsumer<string, string>(
            new() { OffsetReset = OffsetResetPolicy.Error });
        await consumer.AssignAsync(
            new Dictionary<TopicPartition, StartPosition> { [Orders] = StartPosition.At(new Offset(offset)) }, Token);
        long lag = await consumer.LagAsync(Orders, Token);
        List<string> values = [];
        await foreach (var record in consumer.ReadUntilAsync(ends, Token))
            values.Add(record.Value!);
        Assert.Equal(values.Count, lag);
        return values;
    }

    private static async Task<long> EndOfEpochAsync(BrokerClient client, int epoch)
    {
        OffsetForLeaderEpochRequest request = new();
        OffsetForLeaderEpochRequest.OffsetForLeaderTopic topic = request.Topics.Add();
        (topic.Topic, topic.Partitions.Add().LeaderEpoch) = (Orders.Topic, epoch);
        return (await client.SendToControllerAsync(request, Token)).Topics[0].Partitions[0].EndOffset;
    }
}
