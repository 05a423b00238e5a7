using Broker.Client;
using Broker.Client.Groups;
using Broker.Model;
using Broker.Server.Controller;
using Broker.Server.Controller.Messages;
using static Broker.Tiering.Tests.Backups.BackupSite;

namespace Broker.Tiering.Tests.Sites;

/// <summary>The committed offsets after a failover that skips offsets.</summary>
[Trait("Tier", "Default")]
public sealed class OffsetGapTests
{
    private const int Gap = 1_000_000;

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
        await sites.FailOverAsync("b", Gap);
        await sites.UntilServingAsync(sites.B);

        var ends = await client.Partitions.ListOffsetsAsync([Orders, Ledger], StartPosition.Latest, token: Token);
        Assert.Equal((Gap, 0), (ends[Orders].Value, ends[Ledger].Value));
    }

    [Theory]
    [InlineData(Gap)]
    [InlineData(0)]
    public async Task A_group_that_had_caught_up_has_no_lag_and_no_group_skips_a_record(int gap)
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
        await CommitAsync("ahead", (Orders, 50), (Empty, 2 * Gap));
        await sites.Files.NextPointAsync();
        await sites.UntilReadyAsync("b");

        await TwoSites.KillAsync(sites.A);
        await sites.FailOverAsync("b", gap);
        await sites.UntilServingAsync(sites.B);

        IReadOnlyList<GroupProgress> current = (await client.Groups.DescribeAsync("current", Token)).Progress;
        Assert.Equal(
            new Dictionary<TopicPartition, long?>
            {
                [Orders] = 0,
                [Empty] = 0,
                [Ledger] = gap > 0 ? 0 : 1,
                [Letters] = 0,
            },
            current.ToDictionary(each => each.Partition, each => each.Lag));
        Assert.Equal(1, await CommittedAsync("current", Letters));
        Assert.Equal(1, await CommittedAsync("lagging", Orders));
        Assert.Equal(gap > 0 ? 2 + gap : 50, await CommittedAsync("ahead", Orders));
        Assert.Equal(2 * Gap, await CommittedAsync("ahead", Empty));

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
}
