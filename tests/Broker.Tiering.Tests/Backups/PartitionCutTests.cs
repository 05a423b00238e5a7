using System.Reflection;
using Broker.Client;
using Broker.Model;
using Broker.Replication;
using Broker.Server;
using Broker.Server.Node;
using Broker.Testing;
using Broker.Tiering.Backups;
using Microsoft.Extensions.Time.Testing;

namespace Broker.Tiering.Tests.Backups;

[Trait("Tier", "Default")]
public sealed class PartitionCutTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_stuck_upload_delays_the_compaction_of_its_own_partition_only()
    {
        using var site = new BackupSite();
        site.Settings["backup.enable"] = "false";
        await using TestCluster cluster = await site.StartAsync("old", 1);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await using var producer = client.CreateProducer<string, string>();
        var replicas = (NodeReplicas)typeof(BrokerNode)
            .GetField("_replicas", BindingFlags.Instance | BindingFlags.NonPublic)!.GetValue(cluster[1].Node)!;
        Replica pinned = await CreateAsync("pinned"), other = await CreateAsync("other");
        var time = new FakeTimeProvider();

        using (PartitionCut? cut =
            await PartitionCut.TakeAsync(pinned, replicas.Partitions.Find(pinned.Id)!, null, null, time, Token))
        {
            Assert.NotNull(cut?.Snapshot);
            await FillAsync("pinned");
            await FillAsync("other");
            await BackupSite.UntilAsync("the other partition to be compacted", () =>
            {
                time.Advance(TimeSpan.FromSeconds(5));
                return Task.FromResult(IsCompacted(other));
            });
            Assert.False(IsCompacted(pinned));
        }

        await BackupSite.UntilAsync("the released partition to follow", () => Task.FromResult(IsCompacted(pinned)));

        static bool IsCompacted(Replica replica) => replica.Log.SendableIndex > new LogIndex(1);

        async Task<Replica> CreateAsync(string topic)
        {
            Dictionary<string, string?> configs =
                new() { ["cleanup.policy"] = "compact", ["segment.bytes"] = "4096" };
            await cluster.CreateTopicAsync(topic, new TopicSettings { Partitions = 1, Configs = configs }, Token);
            await producer.SendAsync(topic, "k", "first", Token);
            return replicas.Host.Find(new PartitionId(cluster[1].Node.Cluster!.Image.FindTopic(topic)!.Id, 0))!;
        }

        async Task FillAsync(string topic)
        {
            var random = new Random(1);
            for (int i = 0; i < 20; i++)
                await producer.SendAsync(topic, "k", random.GetHexString(2000), Token);
        }
    }
}
