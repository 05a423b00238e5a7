using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Model;
using Broker.Replication.Tests.Scheduling;
using Broker.Server.Configuration;
using Xunit;

namespace Broker.Server.Tests.Controller;

public sealed class ReplicaRebuilderTests
{
    private const int NoRoomTold = 2006;
    private const int NoMajorityTold = 2007;
    private const int DisksFullTold = 2008;

    private static readonly BrokerId One = new(1);
    private static readonly BrokerId Two = new(2);
    private static readonly BrokerId Three = new(3);
    private static readonly BrokerId Four = new(4);

    private readonly List<Task> _running = [];
    private CancellationToken _stop;

    // Made where it is used, on the one thread.
    private ControllerBench Bench => field ??= new ControllerBench();

    private IEnumerable<PartitionImage> Partitions => Bench.Group.Image.FindTopic("orders")!.Partitions;

    private int Rebuilt => Partitions.Count(partition => partition.Target.Contains(Four));

    [Fact]
    public void Replicas_are_rebuilt_after_the_delay_and_not_before_and_so_many_at_a_time() => Run(async () =>
    {
        await StartAsync(Four);
        Bench.Group.Commit(Fenced(Three));
        await PassAsync(4);
        Assert.Equal(0, Rebuilt);

        await PassAsync(2);
        Assert.Equal(ControllerBench.Rebuilds.ConcurrentPartitions, Rebuilt);
        FinishAll();
        await PassAsync(1);
        Assert.Equal(3, Rebuilt);
        Assert.All(Partitions, partition => Assert.Equal([1, 2, 4], partition.Target.Select(each => each.Value)));
    });

    [Fact]
    public void A_broker_that_comes_back_keeps_what_it_has() => Run(async () =>
    {
        await StartAsync(Four);
        Bench.Group.Commit(Fenced(Three));
        await PassAsync(4);
        Bench.Group.Commit(new BrokerUnfenced(Three, Bench.Details[Three].Process));
        await PassAsync(4);
        Bench.Group.Commit(Fenced(Three));
        await PassAsync(4);
        Assert.Equal(0, Rebuilt);
    });

    [Fact]
    public void A_new_metadata_leader_waits_the_whole_time_again() => Run(async () =>
    {
        await StartAsync(Four);
        Bench.Group.Commit(Fenced(Three));
        await PassAsync(4);
        Bench.Group.Lead(Two);
        await PassAsync(4);
        Bench.Group.Lead(One);
        await PassAsync(4);
        Assert.Equal(0, Rebuilt);
        await PassAsync(2);
        Assert.NotEqual(0, Rebuilt);
    });

    [Fact]
    public void Nothing_goes_to_a_broker_without_a_connection() => Run(async () =>
    {
        await StartAsync(Four);
        Bench.Unreachable.Add(Four);
        Bench.Group.Commit(Fenced(Three));
        await PassAsync(8);
        Assert.Equal(0, Rebuilt);
        Assert.False(Bench.Logger.Contains(NoRoomTold));
    });

    [Fact]
    public void What_can_not_be_rebuilt_is_told_once_for_those_who_are_gone() => Run(async () =>
    {
        await StartAsync();
        Bench.Group.Commit(Fenced(Three));
        await PassAsync(10);
        Assert.Equal(1, Bench.Logger.Count(NoRoomTold));
        Assert.Equal(0, Bench.Logger.Count(NoMajorityTold));

        Bench.Group.Commit(Fenced(Two));
        await PassAsync(10);
        int told = Bench.Logger.Count(NoMajorityTold);
        Assert.NotEqual(0, told);
        await PassAsync(10);
        Assert.Equal(told, Bench.Logger.Count(NoMajorityTold));
        Assert.All(Partitions, partition => Assert.Null(partition.Reassignment));
    });

    [Fact]
    public void Nothing_goes_to_a_full_disk_until_there_is_room_and_that_is_told() => Run(async () =>
    {
        await StartAsync(Four);
        Bench.Disks[Four] = new RoomReport(0, new Dictionary<PartitionId, long>());
        Bench.Group.Commit(Fenced(Three));
        await PassAsync(20);
        Assert.Equal(0, Rebuilt);
        Assert.Equal(1, Bench.Logger.Count(DisksFullTold));
        Assert.InRange(Bench.DisksAsked, 2, 4);

        Bench.Disks[Four] = new RoomReport(1000, new Dictionary<PartitionId, long>());
        await PassAsync(6);
        Assert.Equal(ControllerBench.Rebuilds.ConcurrentPartitions, Rebuilt);
    });

    [Fact]
    public void Rebuilds_that_become_blocked_let_the_next_one_start() => Run(async () =>
    {
        await StartAsync(Four);
        Bench.Group.Commit(Fenced(Three));
        await PassAsync(8);
        Assert.Equal(2, Rebuilt);

        Bench.Disks[One] = new RoomReport(1000, new Dictionary<PartitionId, long>())
        {
            BlockedMoves = new SortedSet<PartitionId> { new(Bench.Group.Image.FindTopic("orders")!.Id, 0) },
        };
        await PassAsync(6);
        Assert.Equal(3, Rebuilt);
    });

    [Fact]
    public void Switched_off_it_rebuilds_nothing() => Run(async () =>
    {
        await StartAsync(ControllerBench.Rebuilds with { IsOn = false }, Four);
        Bench.Group.Commit(Fenced(Three));
        await PassAsync(8);
        Assert.Equal(0, Rebuilt);
    });

    [Fact]
    public void One_plan_of_a_large_cluster_fills_the_slots_until_its_destination_is_unreachable() => Run(async () =>
    {
        await StartAsync(Four);
        Bench.Group.Commit(new PartitionsAdded(
            Bench.Group.Image.FindTopic("orders")!.Id, 3, [.. Enumerable.Repeat(Partitions.First().Replicas, 5000)]));
        Bench.LeadAll("orders");
        Bench.Group.Commit(Fenced(Three));
        long start = GC.GetAllocatedBytesForCurrentThread();
        await PassAsync(6);
        long planned = GC.GetAllocatedBytesForCurrentThread();

        for (int round = 2; round <= 4; round++)
        {
            FinishAll();
            await PassAsync(1);
            Assert.Equal(round * ControllerBench.Rebuilds.ConcurrentPartitions, Rebuilt);
        }

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - planned, 0, (planned - start) / 3);
        Bench.Unreachable.Add(Four);
        FinishAll();
        await PassAsync(1);
        Assert.Equal(0, Bench.Group.Image.Totals.Reassignments);
    });

    [Fact]
    public void An_unchanged_cluster_is_not_planned_again() => Run(async () =>
    {
        await StartAsync();
        Bench.Group.Commit(new PartitionsAdded(
            Bench.Group.Image.FindTopic("orders")!.Id, 3, [.. Enumerable.Repeat(Partitions.First().Replicas, 2000)]));
        Bench.Group.Commit(Fenced(Three));
        long start = GC.GetAllocatedBytesForCurrentThread();
        await PassAsync(7);
        Assert.True(Bench.Logger.Contains(NoRoomTold));
        long planned = GC.GetAllocatedBytesForCurrentThread();

        await PassAsync(4);

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - planned, 0, (planned - start) / 2);
    });

    private void Run(Func<Task> test) => OneThread.Run(async () =>
    {
        using var stop = new CancellationTokenSource();
        _stop = stop.Token;
        await test();
        stop.Cancel();
        foreach (Task running in _running)
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
    });

    private Task StartAsync(params BrokerId[] more) => StartAsync(ControllerBench.Rebuilds, more);

    private async Task StartAsync(RebuildOptions options, params BrokerId[] more)
    {
        Bench.Group.Lead(One);
        await Bench.RegisterAllAsync();
        foreach (BrokerId broker in more)
            Bench.Group.Commit(Bench.Details[broker] = Bench.Details[One] with { Broker = broker });
        TopicId orders = TopicId.New(new Random(7));
        Bench.Group.Commit(new TopicCreated(
            orders,
            "orders",
            [.. Enumerable.Repeat<ImmutableArray<BrokerId>>([One, Two, Three], 3)],
            ImmutableSortedDictionary<string, string>.Empty));
        Bench.Group.Commit(new LeadershipReported(
            [.. Enumerable.Range(0, 3).Select(i => new LeadershipReport(orders, i, new Term(1), One, [One, Two]))]));
        foreach (BrokerId broker in ControllerBench.Brokers)
            _running.Add(Bench.RebuilderOf(broker, options).RunAsync(_stop));
    }

    private BrokerFenced Fenced(BrokerId broker) => new(broker, Bench.Details[broker].Process);

    private void FinishAll()
    {
        TopicImage topic = Bench.Group.Image.FindTopic("orders")!;
        Bench.Group.Commit(new ReassignmentsFinished(
            [
                .. Enumerable.Range(0, topic.Partitions.Count).Where(i => topic.Partitions[i].Reassignment is not null)
                    .Select(i => new FinishedMove(topic.Id, i, topic.Partitions[i].Reassignment!.At)),
            ]));
    }

    private async Task PassAsync(int seconds)
    {
        for (int i = 0; i < seconds * 4; i++)
        {
            Bench.Time.Advance(TimeSpan.FromMilliseconds(250));
            for (int turn = 0; turn < 20; turn++)
                await Task.Yield();
        }
    }
}
