using Broker.Client;
using Broker.Testing;
using Broker.Tiering.Backups;
using Broker.Tiering.Restoring;
using Broker.Tiering.Tests.Backups;
using Xunit;
using static Broker.Tiering.Tests.Backups.BackupSite;

namespace Broker.Tiering.Tests.Restoring;

[Trait("Tier", "Default")]
public sealed class AcceptedLossesTests
{
    private const string Value = "a record that is lost during the restore";

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Replicas_agree_whenever_an_object_is_lost_or_put_back()
    {
        using var site = new BackupSite();
        BackupPoint point;
        await using (TestCluster old = await site.StartAsync("old", 2))
        await using (BrokerClient client = await old.ConnectAsync(Token))
        {
            await old.CreateTopicAsync("orders", new TopicSettings { Partitions = 1, ReplicationFactor = 2 }, Token);
            await using var producer = client.CreateProducer<string, string>();
            await producer.SendAsync("orders", "k", Value, Token);
            point = await site.NextPointAsync();
        }

        BackupObject[] chunks = [.. BackupOf(point, "orders").Chunks.Select(chunk => chunk.Object)];
        var request = new RestoreRequest { Point = point.Number, AcceptsLoss = true };

        // Broker 1 has finished before the loss.
        await RunAsync("late", 1);
        LoseOrPutBack();
        Assert.Contains(
            "Broker 1 has restored", (await Assert.ThrowsAsync<BackupException>(() => RunAsync("late", 2))).Message);
        LoseOrPutBack();
        await RunAsync("late", 2);
        Assert.Equal((true, true), HasRecord("late"));

        // The object stays lost, and the operator starts over as the refusal advises.
        await RunAsync("again", 1);
        LoseOrPutBack();
        Assert.Contains(
            "on broker 1 first", (await Assert.ThrowsAsync<BackupException>(() => RunAsync("again", 2))).Message);
        Directory.Delete(site.PathOf("again"), recursive: true);
        request = request with { Force = true };
        await RunAsync("again", 1);
        await RunAsync("again", 2);
        Assert.Equal((false, false), HasRecord("again"));
        request = request with { Force = false };
        LoseOrPutBack();

        // Broker 1 has written its replica, and is overtaken or interrupted.
        await RunAsync("overtaken", 1, () => RunWithLossAsync("overtaken"));
        Assert.Equal((false, false), HasRecord("overtaken"));
        await Assert.ThrowsAsync<TimeoutException>(() => RunAsync("resumed", 1, () => throw new TimeoutException()));
        await RunWithLossAsync("resumed");
        await RunAsync("resumed", 1);
        Assert.Equal((false, false), HasRecord("resumed"));

        // Broker 2 writes its gap between broker 1's last read and its commit.
        await RunAsync("void", 1, () => Assert.ThrowsAsync<TimeoutException>(
            () => RunWithLossAsync("void", () => throw new TimeoutException())));
        Assert.Equal((true, false), HasRecord("void"));
        Assert.Empty((await RunAsync("void", 2)).Losses);
        Assert.Equal((true, true), HasRecord("void"));

        await using TestCluster restored = await site.StartAsync("overtaken", 2, "overtaken-bucket");
        await using BrokerClient reader = await restored.ConnectAsync(Token);
        await using var writer = reader.CreateProducer<string, string>();
        await writer.SendAsync("orders", "k", "new", Token);
        Assert.Equal([new(0, 3 * Metadata.OffsetFloor.Step, "k", "new")], await ReadAsync(reader, "orders"));

        void LoseOrPutBack() => Array.ForEach(chunks, chunk => site.Corrupt(chunk.Key, chunk.Position));

        async Task RunWithLossAsync(string name, Func<Task>? beforeCommit = null)
        {
            LoseOrPutBack();
            try
            {
                Assert.NotEmpty((await RunAsync(name, 2, beforeCommit)).Losses);
            }
            finally
            {
                LoseOrPutBack();
            }
        }

        async Task<ClusterRestore> RunAsync(string name, int broker, Func<Task>? beforeCommit = null)
        {
            string bucket = $"{name}-bucket";
            using var store = new InterruptedStore(site.Open(bucket), 1, beforeCommit ?? (() => Task.CompletedTask))
            {
                OnlyCreationsIn = "/outcomes/",
            };
            ClusterRestore restore = await ClusterRestore.PlanAsync(
                site.OptionsOf(name, broker, 2, bucket), site.NewEnvironment(), store, site.Archive.Store, request,
                Token);
            await restore.RunAsync(_ => { }, null, Token);
            return restore;
        }

        (bool, bool) HasRecord(string name) => (Holds(name, 1), Holds(name, 2));

        bool Holds(string name, int broker) => Directory
            .GetFiles(site.PathOf(name, $"broker-{broker}", "topics"), "*", SearchOption.AllDirectories)
            .Any(file => File.ReadAllText(file).Contains(Value));
    }
}
