using Broker.Client;
using Broker.Model;
using Broker.Testing;
using Broker.Tiering.Backups;
using Broker.Tiering.Tests.Backups;
using Xunit;
using static Broker.Tiering.Tests.Backups.BackupSite;

namespace Broker.Tiering.Tests.Restoring;

/// <summary>The only replica of a topic is lost, and backups go on if they can.</summary>
[Trait("Tier", "Full")]
public sealed class LeaderlessBackupTests
{
    private static readonly TopicPartition Lonely = new("lonely", 0);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_other_topics_are_backed_up_and_no_consumer_is_ahead_of_the_older_partition()
    {
        using var site = new BackupSite();
        await using (TestCluster old = await site.StartAsync("old", 3))
        await using (BrokerClient client = await old.ConnectAsync(Token))
        {
            await CreateTopicsAsync(old);
            await client.Groups.ResetAsync("behind", [new(Lonely, null, new Offset(1))], Token);
            await CommitAsync(client, "before", "lonely", "orders");
            await site.NextPointAsync();
            await old.KillLeaderAsync("lonely", 0, Token);

            await CommitAsync(client, "after", "orders");
            await client.Groups.ResetAsync("ahead", [new(Lonely, null, new Offset(50))], Token);
            BackupPoint point = await site.NextPointAsync(carried: 1);
            Assert.NotNull(point.LastComplete);
            await UntilReportedAsync(old, "No backup of lonely-0 since");
            await site.NextPointAsync(carried: 1);
        }

        // A group may have committed input whose output the older partition lacks.
        var refused = await Assert.ThrowsAsync<BackupException>(() => site.RestoreAsync("new", 2));
        Assert.Contains("lonely-0", refused.Message);
        Assert.Contains("For the last complete point, add --point", refused.Message);
        await using TestCluster restored = await site.RestoreAsync("new", 2, acceptsLoss: true);
        await using BrokerClient reader = await restored.ConnectAsync(Token);
        Assert.Equal(["before", "after"], (await ReadAsync(reader, "orders")).Select(each => each.Value));
        Assert.Equal(["before"], (await ReadAsync(reader, "lonely")).Select(each => each.Value));
        Assert.Equal(new Offset(1), (await reader.Groups.ListOffsetsAsync("behind", Token))[Lonely]);
        Assert.Equal(
            3 * Metadata.OffsetFloor.Step, (await reader.Groups.ListOffsetsAsync("ahead", Token))[Lonely].Value);
        await site.NextPointAsync();
    }

    [Fact]
    public async Task A_point_that_may_hold_half_of_a_transaction_comes_late_and_needs_consent()
    {
        using var site = new BackupSite();
        await using TestCluster old = await site.StartAsync("old", 3);
        await using BrokerClient client = await old.ConnectAsync(Token);
        await CreateTopicsAsync(old);
        await CommitAsync(client, "before", "lonely", "orders");
        await site.NextPointAsync();
        TestBroker holder = await old.WaitForLeaderAsync("lonely", 0, Token);

        long last;
        using (old.RemoteStorage.Fail())
        {
            await CommitAsync(client, "after", "lonely", "orders");
            await UntilAsync("the marker", async () => (await ReadAsync(client, "lonely")).Count == 2);
            await holder.KillAsync();
            last = await site.Archive.LatestNumberAsync(Token);
        }

        await UntilReportedAsync(old, "may lack a part of a committed transaction");

        // One point may have been cut before the outage.
        Assert.InRange(await site.Archive.LatestNumberAsync(Token), last, last + 1);

        // Not in a transaction: a new coordinator may still be waiting to repeat the last one's marker.
        await using (var producer = client.CreateProducer<string, string>())
            await producer.SendAsync("orders", "k", "later", Token);
        BackupPoint unproven = await site.NextPointAsync(carried: 1);
        Assert.True(unproven.IsUnproven);
        await UntilReportedAsync(old, "may hold a part of a transaction");
        var refused = await Assert.ThrowsAsync<BackupException>(() => site.RestoreAsync("new", 1, null, "copy"));
        Assert.Contains($"--point {unproven.LastComplete}", refused.Message);
        await using (TestCluster restored = await site.RestoreAsync("new", 1, null, "copy", acceptsLoss: true))
        await using (BrokerClient reader = await restored.ConnectAsync(Token))
            Assert.Equal(["before", "after", "later"], (await ReadAsync(reader, "orders")).Select(each => each.Value));

        holder.Start();
        await UntilAsync("a complete point", async () => (await site.NextPointAsync()).IsComplete);
    }

    private static async Task CreateTopicsAsync(TestCluster cluster)
    {
        await cluster.CreateTopicAsync("lonely", new TopicSettings { Partitions = 1, ReplicationFactor = 1 }, Token);
        await cluster.CreateTopicAsync("orders", 1, Token);
    }

    private static async Task CommitAsync(BrokerClient client, string value, params string[] topics)
    {
        await using var producer = client.CreateProducer<string, string>(new() { TransactionalId = "writer" });
        await using var transaction = await producer.BeginTransactionAsync(Token);
        foreach (string topic in topics)
            await producer.SendAsync(topic, "k", value, Token);
        await transaction.CommitAsync(Token);
    }

    private static Task UntilReportedAsync(TestCluster cluster, string message) => UntilAsync(
        message,
        () => Task.FromResult(cluster.Brokers.Where(broker => broker.IsRunning)
            .SelectMany(broker => broker.Node.Services!.Health.Current())
            .Any(each => each.Kind == "backup_overdue" && each.Message.Contains(message))));
}
