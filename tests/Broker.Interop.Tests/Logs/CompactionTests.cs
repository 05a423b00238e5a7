using Broker.Interop.Tests.Clients;
using Broker.Interop.Tests.Cluster;
using Xunit;

namespace Broker.Interop.Tests.Logs;

/// <summary>
/// The same keys are written over and over, compaction goes on all the time, and a broker that has lost its disk is
/// built anew meanwhile: everybody ends up with the last value of every key, and no disk grows with what was written.
/// </summary>
public sealed class CompactionTests
{
    private const string Topic = "compacted";
    private const int SegmentBytes = 1 << 20;
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(120);

    [Fact]
    [Trait("Tier", "Full")]
    public async Task The_last_value_of_every_key_stays_and_the_disk_does_not_grow()
    {
        await using ProcessCluster cluster = await ProcessCluster.StartAsync(
            configure: settings => settings["log.cleaner.backoff.ms"] = 200);
        var client = new ConfluentClient(cluster.Bootstrap);
        await client.CreateTopicAsync(Topic, 1, 3, new Dictionary<string, string>
        {
            ["cleanup.policy"] = "compact",
            ["segment.bytes"] = $"{SegmentBytes}",
            ["min.cleanable.dirty.ratio"] = "0.2",
            ["delete.retention.ms"] = "1000",
            ["compression.type"] = "uncompressed",
        });
        var writer = new KeyedWriter(cluster.Bootstrap, Topic);
        Task writing = writer.RunAsync();
        await WrittenAsync(writer, 30_000);

        // Ended in order, a broker has a checkpoint of all that it has; what that covers can be compacted.
        await RestartAllAsync(cluster);
        await CompactedAsync(cluster, 1, 2, 3);

        await cluster.Broker(3).KillAsync();
        Directory.Delete(cluster.DataOf(3), recursive: true);
        cluster.Broker(3).Start();
        await cluster.WaitUntilReadyAsync();
        await cluster.RunAsync("cluster", "voters", "remove", "3");
        await cluster.RunAsync("cluster", "voters", "add", "3");
        await cluster.RunAsync("cluster", "health", "--watch");
        await CompactedAsync(cluster, 3);

        await WrittenAsync(writer, writer.Written + 5_000);
        writer.End();
        await writing;
        await RestartAllAsync(cluster);
        await Deadline.UntilAsync("little to be left on every disk", Limit, () => Task.FromResult(
            new[] { 1, 2, 3 }.All(broker => BytesOn(cluster, broker) < 5 * SegmentBytes)));
        Assert.InRange(writer.FindAll(), 1, writer.Written / 3);
        await Verdict.IsCleanAsync(cluster, partitions: 1);
    }

    private static Task WrittenAsync(KeyedWriter writer, int records) => Deadline.UntilAsync(
        $"{records} records to be written", Limit, () => Task.FromResult(writer.Written >= records));

    private static async Task RestartAllAsync(ProcessCluster cluster)
    {
        foreach (BrokerProcess broker in cluster.Brokers)
        {
            await broker.StopAsync();
            broker.Start();
            await cluster.WaitUntilReadyAsync();
        }
    }

    private static Task CompactedAsync(ProcessCluster cluster, params int[] brokers) => Deadline.UntilAsync(
        $"compacted segments on {string.Join(", ", brokers)}", Limit, () => Task.FromResult(brokers.All(
            broker => Segments(cluster, broker).Any(file => Path.GetFileName(file).Contains('-')))));

    private static IEnumerable<string> Segments(ProcessCluster cluster, int broker) =>
        ReplicaFiles.Replicas(cluster.DataOf(broker)).SelectMany(ReplicaFiles.Segments);

    // A file may be replaced while it is looked at.
    private static long BytesOn(ProcessCluster cluster, int broker) => Segments(cluster, broker)
        .Select(file => new FileInfo(file)).Where(file => file.Exists).Sum(file => file.Length);
}
