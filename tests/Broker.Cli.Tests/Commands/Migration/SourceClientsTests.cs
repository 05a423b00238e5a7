using Broker.Cli.Tests.Setup;
using Broker.Client;
using Broker.Client.Administration;
using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Admin.Copying;
using Broker.Protocol.Messages;
using Broker.Protocol.Records;
using Broker.Testing;
using Broker.Workflows.Migration.Copying;
using Xunit;
using static Broker.Cli.Tests.Commands.Migration.CopyBench;
using static Broker.Cli.Tests.Setup.SetupRuns;

namespace Broker.Cli.Tests.Commands.Migration;

/// <summary>What a client of the source finds in the target.</summary>
[Trait("Tier", "Default")]
public sealed class SourceClientsTests(CliFixture cli)
{
    private const long GapEnd = OffsetFloor.Step;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Every_leader_epoch_of_the_source_ends_where_the_copy_ended(bool isCancelled)
    {
        await using CopyBench run = await StartAsync(cli);
        await run.From.CreateTopicAsync("t", 1, Token);
        await WriteAsync(run.Source, "t", "a b");
        (await run.CopyAsync()).Success();
        foreach (TestCluster cluster in (TestCluster[])[run.From, run.From, run.From, run.To])
            await (await cluster.KillLeaderAsync("t", 0, Token)).RestartAsync(Token);
        await WriteAsync(run.Source, "t", "c");
        (await run.CopyAsync()).Success();
        int last = await EpochAsync(run.Source);
        Assert.Equal((last, 3), await EndOfEpochAsync(run.Target, last));
        int copying = await EpochAsync(run.Target);

        (await (isCancelled ? run.OnTargetAsync("migrate", "cancel", "--keep-data", "--yes") : run.CutOverAsync()))
            .Success();

        await UntilAsync("a new epoch", async () => await EpochAsync(run.Target) > Math.Max(last, copying));
        await WriteAsync(run.Target, "t", "d e");
        int own = await EpochAsync(run.Target);
        await (await run.To.KillLeaderAsync("t", 0, Token)).RestartAsync(Token);
        await WriteAsync(run.Target, "t", "f");
        foreach (int epoch in Enumerable.Range(0, last + 1).Append(copying))
            Assert.Equal((epoch, 3), await EndOfEpochAsync(run.Target, epoch));
        Assert.Equal((own, 5), await EndOfEpochAsync(run.Target, own));
    }

    [Fact]
    public async Task Two_clusters_issue_different_producer_ids_also_after_an_upgrade()
    {
        const long AboveKafka = 100_000_000_000;
        TestClusterOptions old = new() { Brokers = 1, Settings = { ["metadata.founding.level"] = "13" } };
        await using CopyBench run =
            new(cli, await TestCluster.StartAsync(1, Token), await TestCluster.StartAsync(old, Token));
        Assert.InRange(await NewProducerIdAsync(run.Target), 0, AboveKafka - 1);

        await run.Target.Features.RaiseAsync(FeatureLevel.Newest, Token);

        await UntilAsync("the level", () =>
            Task.FromResult(run.To[1].Node!.Cluster!.Image.Level == FeatureLevel.Newest));
        long[] ids = [await NewProducerIdAsync(run.Source), await NewProducerIdAsync(run.Target)];
        Assert.All(ids, id => Assert.InRange(id, AboveKafka, 10 * AboveKafka));
        Assert.NotEqual(ids[0], ids[1]);

        static async Task<long> NewProducerIdAsync(BrokerClient client) => (await client.SendToControllerAsync(
            new InitProducerIdRequest { TransactionalId = null }, Token)).ProducerId.Value;
    }

    [Fact]
    public async Task Expired_records_that_the_source_served_stay_for_a_segment_or_until_a_limit_is_lowered()
    {
        await using CopyBench run = new(
            cli, await StartWithChecksAsync(intervalMs: 3_600_000), await StartWithChecksAsync(intervalMs: 200));
        const string Hourly = "partitions: 1, configs: {retention.ms: 3600000, segment.bytes: 1048576}";
        string[] names = ["idle", "busy", "lowered"];
        DateTimeOffset expired = DateTimeOffset.UtcNow.AddHours(-2);
        await run.Source.ApplyAsync($"topics: [{string.Join(", ", names.Select(at => $"{{name: {at}, {Hourly}}}"))}]");
        await run.Target.ApplyAsync($"topics: [{{name: control, {Hourly}}}]");
        foreach (string name in names)
            await WriteAsync(run.Source, name, "a b", time: expired);
        (await run.CopyAsync()).Success();

        (await run.CutOverAsync()).Success();

        await UntilCheckedAsync();
        foreach (string name in names)
            Assert.Equal("0:a 1:b", await KeysAsync(run.Target, name));

        string large = new('x', 600_000);
        await WriteAsync(run.Target, "idle", $"c={large}", time: expired);
        await WriteAsync(run.Target, "busy", $"c={large} d={large} e={large}", time: expired);
        (await run.OnTargetAsync(
            "topic", "alter", "lowered", "--config", "retention.ms=3599999", "--accept-data-loss", "lowered"))
            .Success();
        await UntilDeletedAsync("busy", 2);
        await UntilDeletedAsync("lowered", 2);
        await UntilCheckedAsync();
        Assert.Equal("0:a 1:b 2:c", await KeysAsync(run.Target, "idle"));

        // Twice, so that a whole retention check has run.
        async Task UntilCheckedAsync()
        {
            for (int round = 0; round < 2; round++)
            {
                await WriteAsync(run.Target, "control", "x", time: expired);
                await UntilDeletedAsync("control", await OffsetAsync(run.Target, "control", StartPosition.Latest));
            }
        }

        Task UntilDeletedAsync(string topic, long before) => UntilAsync(
            $"the retention of {topic}",
            async () => await OffsetAsync(run.Target, topic, StartPosition.Earliest) >= before);

        static Task<TestCluster> StartWithChecksAsync(int intervalMs) => TestCluster.StartAsync(
            options: new() { Brokers = 1, Settings = { ["log.retention.check.interval.ms"] = $"{intervalMs}" } },
            Token);
    }

    [Fact]
    public async Task A_copy_has_the_offset_gaps_and_a_higher_epoch_than_a_source_that_was_restored()
    {
        const int Epoch = 5_000_000;
        await using CopyBench run = await StartAsync(cli, brokers: 3);
        await run.From.CreateTopicAsync("t", 2, Token);
        await run.To.CreateTopicAsync("t", 1, Token);
        SourceGap[] gaps = [new(0, 2, GapEnd), new(1, 0, GapEnd)];
        CopyState source = await ClaimAsync(run.Source, gaps);
        await AppendAsync(run.Source, 0, [Record(0), Record(1), .. Skip(2), Record(GapEnd)]);
        await AppendAsync(run.Source, 1, Skip(0));
        await run.Source.Groups.ResetAsync("app", [new(new("t", 0), null, new(1))], Token);

        (await run.CopyAsync()).Success();
        Assert.Empty(await new CopyRequests(run.Source, Token).ChangeAsync(
            CopyAction.CutOver, [source with { CutoverEnd = 0, SourceEpoch = Epoch }]));
        await UntilAsync("the source's epoch", async () => await EpochAsync(run.Source) > Epoch);
        (await run.CutOverAsync()).Success();

        Assert.Equal(gaps, (await ClusterRoutes.ReadAsync(run.Target, "target", Token)).GapsOf("t"));
        Assert.Equal(2, (await run.Target.Groups.DescribeAsync("app", Token)).Progress.Single().Lag);
        int last = await EpochAsync(run.Source);
        await UntilAsync("a higher epoch", async () => await EpochAsync(run.Target) > last);
        await WriteAsync(run.Target, "t", "new");
        Assert.Equal($"0: 1: {GapEnd}: {GapEnd + 1}:new", await KeysAsync(run.Target, "t"));

        // The replicas were opened before the claim. A count shows that they have learned of the gap.
        await run.Target.Queues.ResetAsync("workers", [new(new("t", 0), null, new(0))], Token);
        Assert.Equal(4, (await run.Target.Queues.ListOffsetsAsync("workers", Token)).First().Backlog);
    }

    [Fact]
    public async Task A_cancelled_copy_keeps_only_the_gaps_that_it_has_passed()
    {
        await using CopyBench run = await StartAsync(cli);
        await run.To.CreateTopicAsync("t", 1, Token);
        RequestException refusal = await Assert.ThrowsAsync<RequestException>(
            () => ClaimAsync(run.Target, [new(0, 5, 9), new(0, 1, 3)]));
        Assert.Equal(ErrorCode.InvalidRequest, refusal.Code);
        await ClaimAsync(run.Target, [new(0, 0, GapEnd), new(0, GapEnd + 5, 2 * GapEnd)]);
        await AppendAsync(run.Target, 0, [.. Skip(0), Record(GapEnd)]);

        (await run.OnTargetAsync("migrate", "cancel", "--keep-data", "--yes")).Success();

        Assert.Equal([new(0, 0, GapEnd)], (await ClusterRoutes.ReadAsync(run.Target, "target", Token)).GapsOf("t"));
    }

    /// <summary>Begins a copy from a cluster that does not exist.</summary>
    private static async Task<CopyState> ClaimAsync(BrokerClient client, SourceGap[] gaps)
    {
        Guid id = (await ClusterRoutes.ReadAsync(client, "cluster", Token)).Topics["t"].Id.Value;
        CopyState copy = new("t", id, "elsewhere", id, Owner: 1, Gaps: gaps);
        Assert.Empty(await new CopyRequests(client, Token).ChangeAsync(CopyAction.Claim, [copy]));
        return copy;
    }

    /// <summary>Each batch is repeated until the log has it, because the claim causes elections.</summary>
    private static async Task AppendAsync(BrokerClient client, int index, byte[][] batches)
    {
        long end = RecordBatchHeader.Read(batches[^1]).NextOffset.Value;
        await UntilAsync("the append", async () =>
        {
            long copied = await OffsetAsync(client, "t", StartPosition.Latest, index);
            ClusterRoutes routes = await ClusterRoutes.ReadAsync(client, "cluster", Token);
            if (routes.Topics["t"].Partitions[index].LeaderId == BrokerId.None)
                return false;
            Route route = routes.Find(new("t", index));
            byte[] rest =
                [.. batches.Where(at => RecordBatchHeader.Read(at).BaseOffset.Value >= copied).SelectMany(at => at)];
            CopyRecordsRequest request = new() { Owner = 1, TimeoutMs = 20_000 };
            route.AddTo(request, 0, rest);
            await client.SendToBrokerAsync(route.Leader, request, Token);
            return copied == end;
        });
    }

    private static byte[] Record(long offset)
    {
        using RecordBatchBuilder builder = new();
        builder.Append(DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(), null, [1]);
        byte[] batch = builder.Build().ToArray();
        RecordBatchStamp.Stamp(batch, new(offset), Term.Zero);
        return batch;
    }

    /// <summary>The empty batches from an offset to the end of the gap.</summary>
    private static byte[][] Skip(long from) =>
        [.. SourceBatches.Of(new() { HighWatermark = GapEnd }, from, GapEnd).Batches.Select(each => each.ToArray())];

    private static async Task<int> EpochAsync(BrokerClient client) =>
        (await ClusterRoutes.ReadAsync(client, "cluster", Token)).Topics["t"].Partitions[0].LeaderEpoch;

    private static async Task<(int Epoch, long End)> EndOfEpochAsync(BrokerClient client, int epoch)
    {
        OffsetForLeaderEpochRequest request = new();
        request.Topics.Add().Topic = "t";
        request.Topics[0].Partitions.Add(new() { Partition = 0, CurrentLeaderEpoch = -1, LeaderEpoch = epoch });
        OffsetForLeaderEpochResponse.EpochEndOffset end = null!;
        await UntilAsync("a leader", async () =>
            (end = (await client.SendToControllerAsync(request, Token)).Topics[0].Partitions[0]).ErrorCode
                == ErrorCode.None);
        return (end.LeaderEpoch, end.EndOffset);
    }
}
