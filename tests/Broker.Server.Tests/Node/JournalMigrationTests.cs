using Xunit;

namespace Broker.Server.Tests.Node;

[Trait("Tier", "Default")]
public sealed class JournalMigrationTests
{
    [Fact]
    public async Task The_journal_starts_with_the_broker_and_its_records_survive_a_kill()
    {
        await using NodeCluster cluster = await NodeCluster.StartAsync(brokers: 1);
        NodeUnderTest node = cluster.Nodes[0];
        string journal = Path.Combine(node.Options.DataDirectory, "journal");
        await cluster.CreateTopicAsync("orders", partitions: 1, replicas: 1, minInSync: 1);
        using var client = new TopicClient(cluster, "orders");
        await client.ProduceAsync("before", 5);
        await NodeCluster.UntilAsync(() => HasFormat(node, 2), "the journal is registered");
        for (int attempt = 0; !Contains(journal, "after"); attempt++)
        {
            Assert.True(attempt < 1000, "no record reaches the journal");
            await client.ProduceAsync($"after{attempt}", 1);
        }

        await node.KillAsync();
        node.Start();
        Assert.Equal(client.Acknowledged.OrderBy(one => one.Key).Select(one => one.Value), await client.ReadAllAsync());
    }

    private static bool HasFormat(NodeUnderTest node, int format) =>
        File.ReadAllText(Path.Combine(node.Options.DataDirectory, "meta.json"))
            .Contains($"\"format\": {format}", StringComparison.Ordinal);

    private static bool Contains(string directory, string text) =>
        Directory.GetFiles(directory).Any(file => File.ReadAllText(file).Contains(text, StringComparison.Ordinal));
}
