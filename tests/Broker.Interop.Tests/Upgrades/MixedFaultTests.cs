using System.Text.Json.Nodes;
using Broker.Interop.Tests.Clients;
using Broker.Interop.Tests.Cluster;
using Xunit;

namespace Broker.Interop.Tests.Upgrades;

/// <summary>
/// The last release negotiates hibernation, and has its own heartbeats in the metadata quorum. Each broker of a mixed
/// cluster is frozen and then killed while the groups hibernate, and stays down until the others have taken over.
/// </summary>
[Trait("Tier", "Full")]
public sealed class MixedFaultTests
{
    private const string Topic = "mixed";
    private const int Partitions = 6;

    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(90);

    private readonly List<PlacedRecord> _acknowledged = [];

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Hibernating_groups_and_the_metadata_fail_over_between_releases(int upgraded)
    {
        string old = await UpgradeTests.ExecutableOfAsync("1.4.0");
        await using ProcessCluster cluster = await ProcessCluster.StartAsync(
            executable: old, configure: settings => settings["leader.rebalance.delay.ms"] = 1000);
        await cluster.RunAsync("topic", "create", Topic, "-p", $"{Partitions}", "-r", "3");
        foreach (BrokerProcess broker in cluster.Brokers.Take(upgraded))
        {
            await broker.StopAsync();
            broker.Start();
            await cluster.WaitUntilReadyAsync();
        }

        foreach (BrokerProcess victim in cluster.Brokers)
        {
            await UntilHibernatingAsync(cluster, victim);
            await ChildProcess.RunAsync("kill", ["-STOP", $"{victim.ProcessId}"]);
            await UseWithoutAsync(cluster, victim, "frozen");
            await ChildProcess.RunAsync("kill", ["-CONT", $"{victim.ProcessId}"]);

            await UntilHibernatingAsync(cluster, victim);
            await victim.KillAsync();
            await UseWithoutAsync(cluster, victim, "killed");
            victim.Start(victim.Id <= upgraded ? null : old);
            await cluster.WaitUntilReadyAsync();
        }

        await UntilHibernatingAsync(cluster, cluster.Broker(1));
        foreach (IGrouping<int, PlacedRecord> written in _acknowledged.GroupBy(each => each.Record.Partition))
        {
            IReadOnlyList<PlacedRecord> found = await new ConfluentClient(cluster.Bootstrap)
                .ConsumeAsync(Topic, written.Key, 0, (int)written.Last().Offset + 1);
            Assert.Equal(written, found.Where(written.Contains));
        }

        await Verdict.IsCleanAsync(cluster, Partitions);
    }

    private static Task UntilHibernatingAsync(ProcessCluster cluster, BrokerProcess leader) => Deadline.UntilAsync(
        $"broker {leader.Id} to lead a partition whose replicas all hibernate",
        Limit,
        async () =>
        {
            IReadOnlyList<PartitionDescription> all = await new ConfluentClient(cluster.Bootstrap).DescribeAsync(Topic);
            if (all.Any(each => each.InSync < 3) || all.FirstOrDefault(each => each.Leader == leader.Id) is not { } led)
                return false;

            string group = await cluster.RunAsync("cluster", "raft", $"{Topic}/{led.Partition}", "--format", "json");
            return JsonNode.Parse(group)!["replicas"]!.AsArray().Count(replica => (bool)replica!["asleep"]!) == 3;
        });

    // No write wakes the groups before they have new leaders.
    private async Task UseWithoutAsync(ProcessCluster cluster, BrokerProcess victim, string fault)
    {
        string survivors = string.Join(',', cluster.Brokers.Except([victim]).Select(each => each.Client));
        var client = new ConfluentClient(survivors);
        await Deadline.UntilAsync($"broker {victim.Id} to be fenced and replaced", Limit, async () =>
            !(await client.BrokersAsync()).Contains(victim.Id)
            && (await client.DescribeAsync(Topic)).All(each => each.Leader > 0 && each.Leader != victim.Id));

        long now = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        string value = $"{victim.Id} {fault}";
        ClientRecord[] records =
            [.. Enumerable.Range(0, Partitions).Select(i => new ClientRecord(i, null, value, now, ""))];
        IReadOnlyList<long> offsets = await client.ProduceAsync(Topic, records, new ProduceSettings());
        _acknowledged.AddRange(records.Zip(offsets, (record, offset) => new PlacedRecord(record, offset)));
    }
}
