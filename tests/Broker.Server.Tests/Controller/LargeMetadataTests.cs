using System.Buffers;
using System.Collections.Immutable;
using System.Diagnostics;
using System.Text.Json;
using Broker.Metadata;
using Broker.Model;
using Broker.Model.Balancing;
using Broker.Protocol.Admin.Health;
using Broker.Protocol.Messages;
using Broker.Server.Admin.Checks;
using Broker.Server.Budgets;
using Broker.Server.Controller;
using Broker.Server.Controller.Membership;
using Broker.Server.Controller.Messages;
using Broker.Server.Tests.Handlers;
using Xunit;

namespace Broker.Server.Tests.Controller;

/// <summary>
/// The metadata of 50 brokers in five racks, with 200,000 partitions in the full tier. No replica runs. The sizes per
/// partition are those of the sizing page, and the output has the time of each step.
/// </summary>
public sealed class LargeMetadataTests(ITestOutputHelper output) : IDisposable
{
    private const long HeapOfTwoGiB = 1536L << 20;

    private static readonly int Partitions = Tier.IsFull ? 200_000 : 5_000;
    private static readonly BrokerId[] Brokers = [.. Enumerable.Range(1, 50).Select(id => new BrokerId(id))];
    private static readonly ImmutableSortedSet<BrokerId> NoBrokers = [];

    private readonly HandlerBench _bench = new();
    private readonly StateBudgets _budgets = new(HeapOfTwoGiB);
    private readonly Random _random = new(1);

    private ClusterImage Image => _bench.Cluster.Image;

    [Theory]
    [InlineData(1000)]
    [InlineData(25)]
    public async Task The_metadata_fits_the_budgets_of_two_GiB_and_survives_the_loss_of_a_broker(int perTopic)
    {
        BrokerRegistered sample = Image.Brokers[Brokers[0]].Details;
        Commit([.. Brokers.Select(id => sample with { Broker = id, Rack = $"rack-{id.Value % 5}" })]);
        CreateTopics(1000, perTopic);
        AllocatedByOneTopic();
        long allocated = AllocatedByOneTopic();
        Timed("creation", () => CreateTopics(Partitions - 1000, perTopic));
        Assert.InRange(Timed("one more topic", AllocatedByOneTopic), 1, allocated * 3 / 2);
        Assert.All(_budgets.All, budget => Assert.False(budget.IsNearlyFull, budget.Name));
        AssertEven(Brokers.Select(Image.Totals.Placements.ReplicasOn));

        Timed("first leaders", () => Elect(BrokerId.None));
        AssertEven(SurveyedPartition.AllOf(Image).CountBy(each => each.Image.Leader).Select(each => each.Value));
        CheckSnapshot();
        await CheckMetadataResponseAsync();
        Dictionary<BrokerId, RoomReport> disks = ReportDisks();
        BalancerPlan plan = Timed("balancer plan", () => BalancerPlan.Make(
            Image, disks, new Dictionary<PartitionId, long>(), BalanceLimits.Default));
        Assert.Equal((0, null, null), (plan.Moves.Count, plan.Hold, plan.Obstacle));

        BrokerId lost = Brokers[^1];
        Commit([new BrokerFenced(lost, sample.Process)]);
        Assert.Equal(Image.Totals.Placements.ReplicasOn(lost), Timed("failover", () => Elect(lost)));
        CheckHealth(lost, disks);
        Rebuild rebuild =
            Timed("rebuild plan", () => RebuildPlanner.Make(Image, NoBrokers.Add(lost), NoBrokers, disks, most: 8));
        Assert.Equal((8, 0), (rebuild.Targets.Length, rebuild.Stuck.Length));
    }

    public void Dispose() => _bench.Dispose();

    private static void AssertEven(IEnumerable<int> counts)
    {
        int[] sorted = [.. counts.Order()];
        Assert.InRange(sorted[^1] - sorted[0], 0, 2);
    }

    private static PartitionId IdOf(SurveyedPartition partition) => new(partition.Topic.Id, partition.Index);

    private int CreateTopics(int partitions, int perTopic)
    {
        for (int left = partitions; left > 0; left -= perTopic)
        {
            var topic = new TopicWish($"topic-{Image.Index}", TopicId.New(_random), perTopic, 3, [], []);
            Decision decision = TopicDecisions.Create(
                Image, new CreateTopics([topic], ValidateOnly: false), TopicDefaults.Default, NoBrokers, new(_budgets));
            Assert.Null(decision.Reply.Topics[0].Refusal);
            Commit(decision.Records);
        }

        return Image.Totals.Partitions;
    }

    private long AllocatedByOneTopic()
    {
        long before = GC.GetAllocatedBytesForCurrentThread();
        CreateTopics(1, 1);
        new MetadataBudget(_budgets).Measure(Image, Brokers[0]);
        return GC.GetAllocatedBytesForCurrentThread() - before;
    }

    /// <summary>Each partition's first live replica reports itself. Returns the number of reports sent.</summary>
    private int Elect(BrokerId lost)
    {
        var reporters = Brokers.ToDictionary(id => id, id => new LeadershipReporter(each => ReportOf(id, each)));
        foreach (SurveyedPartition partition in SurveyedPartition.AllOf(Image))
        {
            foreach (BrokerId replica in partition.Image.Replicas)
                reporters[replica].Changed(IdOf(partition));
        }

        var queue = new ReportQueue();
        int sent = 0;
        while (reporters.Values.Any(reporter => reporter.HasUnsaid))
        {
            foreach (LeadershipReporter reporter in reporters.Values)
                queue.Add(reporter.Take(Image));
            IReadOnlyList<LeadershipReport> reports = queue.TakeAll();
            sent += reports.Count;
            Commit(LeadershipPlanner.Merge(Image, reports).Records);
        }

        return sent;

        LeadershipReport? ReportOf(BrokerId broker, PartitionId id)
        {
            PartitionImage known = Image.FindPartition(id)!;
            ImmutableArray<BrokerId> live = known.Replicas.Remove(lost);
            Term term = known.Leader == broker ? known.Term : known.Term.Next();
            return live[0] == broker ? new LeadershipReport(id.Topic, id.Index, term, broker, live.Sort()) : null;
        }
    }

    private void Commit(IReadOnlyList<MetadataRecord> records)
    {
        // A larger entry would not fit into the tail that voters keep, and every observer would need the whole image.
        ReadOnlyMemory<byte> entry = RecordCodec.Encode(records);
        Assert.InRange(entry.Length, 0, 4 << 20);
        foreach (MetadataRecord record in RecordCodec.Decode(new ReadOnlySequence<byte>(entry)))
            _bench.Cluster.Apply(record);
    }

    private void CheckSnapshot()
    {
        byte[] snapshot = Timed("snapshot", () => ImageCodec.Encode(Image));
        AssertSize("snapshot", snapshot.Length, 25L * Partitions);
        ClusterImage loaded = Timed("loading", () => ImageCodec.Decode(new ReadOnlySequence<byte>(snapshot)));
        Assert.Same(loaded.Totals, loaded.Totals);
        Assert.Equal(ImageHash.Of(Image), Timed("hash", () => ImageHash.Of(loaded)));
    }

    private async Task CheckMetadataResponseAsync()
    {
        var request = new MetadataRequest { Topics = null };
        var frame = await Timed(
            "Metadata response",
            () => _bench.Dispatcher.HandleAsync(_bench.Session, HandlerBench.FrameOf(request, 12, 1)).AsTask());
        AssertSize("Metadata response", frame!.Length, 45L * Partitions);
        MetadataResponse response = HandlerBench.Read<MetadataResponse>(frame, 12, 1);
        frame.Release();
        Assert.Equal(
            Image.Totals.Partitions,
            response.Topics.Sum(topic => topic.Partitions.Count(each => each.LeaderId != BrokerId.None)));
    }

    private Dictionary<BrokerId, RoomReport> ReportDisks() => (
        from partition in SurveyedPartition.AllOf(Image)
        from replica in partition.Image.Replicas
        group IdOf(partition) by replica).ToDictionary(
            hosted => hosted.Key,
            hosted => new RoomReport(1L << 40, hosted.ToDictionary(id => id, _ => 1L << 20)) { Capacity = 1L << 41 });

    private void CheckHealth(BrokerId lost, Dictionary<BrokerId, RoomReport> disks)
    {
        BrokerId[] hosts = [.. Brokers.Where(Image.IsAlive)];
        PartitionFinding[] findings = Timed("health", () => SurveyedPartition.AllOf(Image)
            .Select(partition => new PartitionDiagnosis(_bench.Cluster, partition, []))
            .Where(each => each.HasProblem).Select(each => each.Describe(hosts, disks)).ToArray());
        Assert.Equal(Image.Totals.Placements.ReplicasOn(lost), findings.Length);
        Assert.All(findings, finding => Assert.Equal("underReplicated", finding.State));
        var json = HealthOperations.Check.Response.Options.GetTypeInfo(typeof(IReadOnlyList<PartitionFinding>));
        AssertSize("health", JsonSerializer.SerializeToUtf8Bytes(findings, json).Length, 600L * findings.Length);
    }

    private void AssertSize(string what, long bytes, long limit)
    {
        output.WriteLine($"{what}: {bytes} bytes");
        Assert.InRange(bytes, 1, limit);
    }

    private T Timed<T>(string what, Func<T> step)
    {
        long began = Stopwatch.GetTimestamp();
        T result = step();
        output.WriteLine($"{what}: {Stopwatch.GetElapsedTime(began).TotalMilliseconds:F0} ms");
        return result;
    }
}
