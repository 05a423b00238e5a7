using Broker.Metadata;
using Broker.Model;
using Broker.Server.Routing;
using Broker.Simulation.Disks;
using Broker.Simulation.Worlds;
using Broker.Simulation.Worlds.Clusters;
using Broker.Storage;
using Xunit;

namespace Broker.Simulation.Tests.Worlds.Clusters;

/// <summary>Broker 3 is down while 1 and 2 acknowledge a job. Then 2 loses it, and starts with 3 before 1.</summary>
public sealed class StaleDiskTests : IDisposable
{
    private readonly RoutedWorld _routed = new();

    private ClusterWorld World => _routed.World;

    private BrokerSeat Intact => World.Seats[0];

    private BrokerSeat Stale => World.Seats[1];

    private BrokerSeat Lagging => World.Seats[2];

    [Theory]
    [InlineData(0, false)]
    [InlineData(3, false)]
    [InlineData(1, true)]
    public void A_restored_broker_abstains(int laterStarts, bool wasReplaced)
    {
        Destination queue = Create();
        SimulatedFileSystem snapshot = Stale.Disk.Durable();
        for (int i = 0; i < laterStarts; i++)
        {
            Stale.Kill();
            if (wasReplaced)
                World.Losses.Wipe(Stale);
            Start(Stale);
        }

        Produce(queue, "seen");
        Lagging.PowerOff();
        Produce(queue, "precious");
        KillAll();
        World.Losses.RollBack(Stale, snapshot);

        AssertWaitsForIntact(queue);
        Assert.Equal(1, Stale.Resets);
        Assert.NotNull(ConditionOf(Stale, "data_rolled_back"));
    }

    [Fact]
    public void A_witness_that_has_written_nothing_still_knows_the_rollback_after_a_restart()
    {
        Destination queue = _routed.Create("jobs", replicas: 2);
        BrokerId[] replicas = [.. Intact.Cluster!.Image.FindTopic(queue.Id)!.Partitions[0].Replicas];
        (BrokerSeat restored, BrokerSeat idle) =
            (World.Seat(replicas[0]), World.Seats.Single(seat => !replicas.Contains(seat.Id)));
        Produce(queue, "seen");
        World.RunFor(RollbackTrial.Remembered);
        SimulatedFileSystem snapshot = restored.Disk.Durable();
        Produce(queue, "precious");
        KillAll();
        World.Losses.RollBack(restored, snapshot);

        Array.ForEach([restored, idle], seat => seat.Start());
        World.RunFor(TimeSpan.FromSeconds(20));

        Assert.Equal(1, restored.Resets);
    }

    public static TheoryData<int> Delays => [.. Enumerable.Range(0, 15).Select(step => 2_000 + (200 * step))];

    /// <summary>The peer passes its news on once a second, so the metadata leader can be known earlier.</summary>
    [Theory]
    [MemberData(nameof(Delays))]
    public void A_restored_broker_learns_of_its_rollback_from_a_peer_that_meets_the_witness_later(int delayMs)
    {
        Destination queue = Create();
        Link(Lagging, Intact, World.Network.Cut);
        Link(Lagging, Stale, World.Network.Cut);
        SimulatedFileSystem snapshot = Stale.Disk.Durable();
        World.RunFor(TimeSpan.FromSeconds(10));
        Produce(queue, "precious");
        Stale.Kill();
        World.Losses.RollBack(Stale, snapshot);
        Link(Stale, Intact, World.Network.Cut);
        Link(Stale, Lagging, World.Network.Mend);

        Stale.Start();
        World.RunFor(TimeSpan.FromMilliseconds(delayMs));
        Assert.Equal(0, Stale.Resets);
        World.Metadata.CutOff(Lagging.Id);
        Link(Lagging, Intact, World.Network.Mend);

        // The real metadata quorum uses the connection, so the handshake comes first.
        _routed.Until(() => Lagging.Node!.Host!.Mesh.SessionWith(Intact.Id) is not null);
        World.Metadata.Mend();
        World.RunFor(TimeSpan.FromSeconds(20));

        Assert.Equal((1, null), (Stale.Resets, ConditionOf(Lagging, "history_diverged")));

        static void Link(BrokerSeat one, BrokerSeat other, Action<BrokerId, BrokerId> change)
        {
            change(one.Id, other.Id);
            change(other.Id, one.Id);
        }
    }

    [Fact]
    public void A_reattached_volume_counts_as_a_power_loss()
    {
        Destination queue = _routed.Create("jobs", configs: [new(TopicConfigTable.Durability, "relaxed")]);
        Produce(queue, "seen");
        Lagging.Kill();
        _routed.Produce(Intact.Id, queue, "precious");
        KillAll();
        Stale.Disk.KeepsUnflushed = false;
        Stale.ReattachVolume();
        Assert.False(Stores(Stale, queue, "precious"u8));

        AssertWaitsForIntact(queue);
    }

    [Fact]
    public void Without_a_witness_both_histories_are_kept_and_reported()
    {
        Destination queue = Create();
        Lagging.Kill();
        SimulatedFileSystem snapshot = Stale.Disk.Durable();
        Produce(queue, "precious");
        KillAll();
        Stale.Restore(snapshot);
        World.StopWatchingGroups();
        Start(Stale, Lagging);
        _routed.Produce(Lagging.Id, queue, "late");

        // The lagging broker alone must keep the histories apart too.
        World.Metadata.CutOff(Intact.Id);
        Stale.Kill();
        Intact.Start();
        _routed.Until(() => ConditionOf(Lagging, "history_diverged") is not null);
        Start(Stale);
        World.RunFor(TimeSpan.FromSeconds(20));

        Assert.StartsWith("Broker 2 has served from an older copy", Intact.Node!.NotReadyReason);
        Assert.Contains("brokers 2 and 1 hold different histories", ConditionOf(Stale, "history_diverged"));
        Assert.Equal((true, false), (Stores(Intact, queue, "precious"u8), Stores(Intact, queue, "late"u8)));
        Assert.Equal(["late"], _routed.ReadAll(Stale.Id, queue).Select(RoutedWorld.ValueOf));

        Intact.Kill();
        Intact.Wipe();
        World.Metadata.Mend();
        Start(Intact);
        Assert.All(World.Seats, seat => Assert.Null(ConditionOf(seat, "history_diverged")));
    }

    [Fact]
    public void Snapshots_of_an_idle_cluster_agree_although_they_are_a_minute_apart()
    {
        Destination queue = Create();
        Produce(queue, "seen");
        List<SimulatedFileSystem> snapshots = [];
        foreach (BrokerSeat seat in World.Seats)
        {
            World.RunFor(TimeSpan.FromSeconds(30));
            snapshots.Add(seat.Disk.Durable());
        }

        Produce(queue, "later");
        KillAll();
        World.StopWatchingGroups();
        foreach ((BrokerSeat seat, SimulatedFileSystem snapshot) in World.Seats.Zip(snapshots))
            seat.Restore(snapshot);
        Start(Intact, Stale, Lagging);

        Assert.All(World.Seats, seat => Assert.Equal(0, seat.Resets));
        Assert.Equal(["seen"], _routed.ReadAll(Intact.Id, queue).Select(RoutedWorld.ValueOf));
    }

    [Theory]
    [InlineData("/data/history.0")]
    [InlineData("/data/history.1")]
    public void One_corrupt_history_file_is_no_rollback(string path)
    {
        Produce(Create(), "seen");
        Stale.Kill();
        Stale.Disk.FlipBit(path, 40, 0);
        Start(Stale);

        Assert.Equal(0, Stale.Resets);
    }

    [Theory]
    [InlineData("/data/history.0")]
    [InlineData("/data/history.1")]
    public void A_run_that_a_full_disk_leaves_unrecorded_is_no_rollback(string unwritable)
    {
        Destination queue = Create();
        int refused = 0;
        Stale.Kill();
        Stale.Start();
        Stale.Disk.BeforeOperation += (operation, path) =>
        {
            if (operation == DiskOperation.Write && path == unwritable)
                throw new StorageFullException($"write {++refused} does not fit");
        };
        Start(Stale);
        Produce(queue, "seen");
        Stale.PowerOff();
        Start(Stale);
        Produce(queue, "later");

        Assert.InRange(refused, 3, int.MaxValue);
        Assert.All(World.Seats, seat => Assert.Equal((0, null), (seat.Resets, ConditionOf(seat, "history_diverged"))));
    }

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData(3)]
    [InlineData(5)]
    public void A_rollback_loses_nothing_from_seed(int brokers)
    {
        for (int seed = 1; seed <= 6; seed++)
        {
            var world = new ClusterWorld(seed, WorldOptions.Liveness with { Brokers = brokers, HasNemesis = false });
            try
            {
                world.StartAll();
                world.Workload.Begin();
                world.RunFor(TimeSpan.FromSeconds(2));
                world.Workload.Stop();
                string? finding = world.Converge("before the snapshot") ?? new RollbackTrial(world).Run();
                Assert.True(finding is null, $"seed {seed}: {finding}");
            }
            finally
            {
                world.End();
            }
        }
    }

    public void Dispose() => _routed.Dispose();

    private static string? ConditionOf(BrokerSeat seat, string kind) =>
        seat.Node!.Services!.Health.Current().FirstOrDefault(each => each.Kind == kind)?.Message;

    private static bool Stores(BrokerSeat seat, Destination queue, ReadOnlySpan<byte> value) =>
        seat.Disk.IsWritten($"/data/topics/{new PartitionId(queue.Id, 0)}", value);

    private Destination Create()
    {
        Destination queue = _routed.Create("jobs");
        World.RunFor(RollbackTrial.Remembered);
        return queue;
    }

    private void Produce(Destination queue, string value)
    {
        _routed.Produce(Intact.Id, queue, value);
        World.RunFor(RollbackTrial.Remembered);
    }

    private void KillAll() => Array.ForEach([.. World.Seats], seat => seat.Kill());

    private void Start(params BrokerSeat[] seats)
    {
        Array.ForEach(seats, seat => seat.Start());
        _routed.Until(() => seats.All(seat => seat.Node?.IsCaughtUp == true));
    }

    private void AssertWaitsForIntact(Destination queue)
    {
        Stale.Start();
        Lagging.Start();
        World.RunFor(TimeSpan.FromSeconds(20));
        Assert.False(Stale.Counts(new(queue.Id, 0)));

        Start(Intact, Stale, Lagging);
        _routed.Until(() => Stale.Counts(new(queue.Id, 0)));
        Assert.Equal(["seen", "precious"], _routed.Work(Stale.Id, queue, Settlement.Accept));
    }
}
