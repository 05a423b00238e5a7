using Broker.Client;
using Broker.Client.Groups;
using Broker.Model;
using Broker.Server.Controller;
using Broker.Server.Controller.Messages;
using Broker.Tiering.Backups;
using Broker.Tiering.Restoring;
using Broker.Tiering.Sites;
using static Broker.Tiering.Tests.Backups.BackupSite;

namespace Broker.Tiering.Tests.Sites;

/// <summary>The offsets that a failover skips.</summary>
[Trait("Tier", "Default")]
public sealed class OffsetGapTests
{
    private const long Floor = 3 * Metadata.OffsetFloor.Step;
    private const int StoredGap = 1_000_000;

    private static readonly TopicPartition Orders = new("orders", 0), Empty = new("orders", 1);
    private static readonly TopicPartition Ledger = new("ledger", 0), Letters = new("orders.dlq", 0);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_topic_that_is_being_copied_gets_no_gap()
    {
        await using TwoSites sites = await TwoSites.StartAsync(1);
        await using BrokerClient client = sites.Connect();
        foreach (TopicPartition each in (TopicPartition[])[Orders, Ledger])
            await client.Admin.CreateTopicAsync(each.Topic, new() { Partitions = 1 }, Token);
        TopicId id = sites.A[0].Node!.Cluster!.Image.Topics[Ledger.Topic].Id;
        await ((ControllerClient)sites.A[0].Node!.Services!.Controller).ChangeAsync(
            [new ChangeTopicCopy(id, null, new("source", id, 1, false))], TimeSpan.FromMinutes(1), Token);
        await sites.Files.NextPointAsync();
        await sites.UntilReadyAsync("b");

        await TwoSites.KillAsync(sites.A);
        await sites.FailOverAsync("b");
        await sites.UntilServingAsync(sites.B);

        var ends = await client.Partitions.ListOffsetsAsync([Orders, Ledger], StartPosition.Latest, token: Token);
        Assert.Equal((Floor, 0), (ends[Orders].Value, ends[Ledger].Value));
    }

    [Fact]
    public async Task A_consumer_that_has_read_lost_records_continues_with_the_new_ones_and_a_switch_skips_nothing()
    {
        await using TwoSites sites = await TwoSites.StartAsync(1);
        await using BrokerClient client = sites.Connect();
        await client.Admin.CreateTopicAsync(Orders.Topic, new() { Partitions = 1 }, Token);
        await using var consumer = client.CreateConsumer<string, string>(
            new() { OffsetReset = OffsetResetPolicy.Error });
        await consumer.AssignAsync(
            new Dictionary<TopicPartition, StartPosition> { [Orders] = StartPosition.Earliest }, Token);
        await using var records = consumer.ReadAsync(Token).GetAsyncEnumerator(Token);
        Assert.Equal(0, await PassAsync("kept"));
        long point = (await sites.Files.NextPointAsync()).Number;
        await sites.UntilReadyAsync("b");
        Array.ForEach(sites.A, host => host.Faults.IsDown = true);
        Assert.Equal(1, await PassAsync("lost"));

        await TwoSites.KillAsync(sites.A);
        await sites.Operations.FailOverAsync(new("b", point, Force: true, AcceptsLoss: false), Token);
        Assert.Equal(Floor, await PassAsync("new"));

        Directory.Delete(sites.A[0].Options.DataDirectory, recursive: true);
        sites.A[0].Faults.IsDown = false;
        sites.A[0].Start();
        await sites.SwitchAsync("a");
        Assert.Equal(Floor + 1, await PassAsync("switched"));
        SiteRecord? active = await new SiteLog(sites.Files.Archive.Store).LatestAsync(null, Token);
        Assert.Equal(Floor, active!.Takeover!.Restore.Floor);

        async Task<long> PassAsync(string value)
        {
            await using var producer = client.CreateProducer<string, string>();
            await producer.SendAsync(Orders.Topic, "key", value, Token);
            Assert.True(await records.MoveNextAsync());
            Assert.Equal(value, records.Current.Value);
            return records.Current.Offset.Value;
        }
    }

    /// <param name="gap">In a promotion that release 1.4.0 planned; null for one of this release.</param>
    [Theory]
    [InlineData(null)]
    [InlineData(StoredGap)]
    public async Task A_group_that_had_caught_up_has_no_lag_and_no_group_skips_a_record(int? gap)
    {
        await using TwoSites sites = await TwoSites.StartAsync(1);
        await using BrokerClient client = sites.Connect();
        await client.Admin.CreateTopicAsync(Orders.Topic, new() { Partitions = 2 }, Token);
        await client.Admin.CreateTopicAsync(Ledger.Topic, new() { Partitions = 1 }, Token);
        await client.Admin.CreateTopicAsync(Letters.Topic, new() { Partitions = 1 }, Token);
        await using var producer = client.CreateProducer<string, string>();
        foreach (TopicPartition each in (TopicPartition[])[Orders, Orders, Letters])
            await producer.SendAsync(new(each.Topic, "key", "old") { Partition = 0 }, Token);

        // The restore adds an abort marker for it, before the gap.
        await using var writer = client.CreateProducer<string, string>(new() { TransactionalId = "open" });
        await using var open = await writer.BeginTransactionAsync(Token);
        await writer.SendAsync(new(Ledger.Topic, "key", "aborted"), Token);
        await CommitAsync("current", (Orders, 2), (Empty, 0), (Ledger, 1), (Letters, 1));
        await CommitAsync("lagging", (Orders, 1));
        await CommitAsync("ahead", (Orders, 50), (Empty, 2 * Floor));
        await sites.Files.NextPointAsync();
        await sites.UntilReadyAsync("b");

        await TwoSites.KillAsync(sites.A);
        await (gap is { } stored ? PromoteAsEarlierReleaseAsync(sites, stored) : sites.FailOverAsync("b"));
        await sites.UntilServingAsync(sites.B);

        IReadOnlyList<GroupProgress> current = (await client.Groups.DescribeAsync("current", Token)).Progress;
        Assert.Equal(
            new Dictionary<TopicPartition, long?>
            {
                [Orders] = 0,
                [Empty] = 0,
                [Ledger] = 0,
                [Letters] = 0,
            },
            current.ToDictionary(each => each.Partition, each => each.Lag));
        Assert.Equal(gap is null ? Floor : 1, await CommittedAsync("current", Letters));
        Assert.Equal(1, await CommittedAsync("lagging", Orders));
        Assert.Equal(2 + gap ?? Floor, await CommittedAsync("ahead", Orders));
        Assert.Equal(2 * Floor, await CommittedAsync("ahead", Empty));

        await producer.SendAsync(new(Orders.Topic, "key", "new") { Partition = 0 }, Token);
        long committed = await CommittedAsync("current", Orders);
        Assert.Equal(
            ["new"],
            (await ReadAsync(client, Orders.Topic)).Where(each => each.Offset >= committed).Select(each => each.Value));

        Task CommitAsync(string group, params (TopicPartition Partition, long Offset)[] offsets) =>
            client.Groups.ResetAsync(
                group, [.. offsets.Select(each => new OffsetReset(each.Partition, null, new(each.Offset)))], Token);

        async Task<long> CommittedAsync(string group, TopicPartition partition) =>
            (await client.Groups.ListOffsetsAsync(group, Token))[partition].Value;
    }

    private static async Task PromoteAsEarlierReleaseAsync(TwoSites sites, int gap)
    {
        var log = new SiteLog(sites.Files.Archive.Store);
        SiteSurvey survey = await sites.Operations.SurveyAsync(Token);
        (SiteRecord active, BackupPoint point) = (survey.Record, await sites.Files.Archive.ReadPointAsync(null, Token));
        RestoreRecord restore = await log.PlanPromotionAsync(active, survey.Find("b"), point, point.Time, new(), Token);
        await log.TryTransferAsync(
            active, "b", new(active.Site, active.Cluster, false, restore with { OffsetGap = gap }), point, Token);
    }
}
