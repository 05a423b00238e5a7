using Broker.Model;
using Broker.Server.Routing;
using Broker.Simulation.Worlds.Clusters;
using Broker.Tiering.Stores;
using Xunit;
using static Broker.Simulation.Tests.Worlds.Clusters.RoutedWorld;

namespace Broker.Simulation.Tests.Worlds.Clusters;

/// <summary>Disks fill with uploaded records while the store cannot confirm them, in simulated time.</summary>
public sealed class PressureEvictionTests : IDisposable
{
    private const int Uploaded = 100;
    private const int ReserveBytes = 64 << 10;

    private readonly RoutedWorld _world = new(isTiered: true, reserveBytes: ReserveBytes);
    private readonly Destination _topic;

    public PressureEvictionTests()
    {
        _topic = _world.Create("events", isQueue: false, localMs: 3_600_000);
        Produce(0, Uploaded);
        _world.World.RunFor(TimeSpan.FromSeconds(4));
    }

    private SimulatedBucket Bucket => _world.World.Bucket!;

    private BrokerId First => _world.World.Seats[0].Id;

    private long[] LocalStarts =>
        [.. _world.World.Seats.Select(seat => Bucket.LocalStartOf(seat.Id, new(_topic.Id, 0))!.Value.Value)];

    public void Dispose() => _world.Dispose();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void During_an_outage_confirmed_records_make_room_for_new_ones(bool hangs)
    {
        const int End = 3 * Uploaded;
        Bucket.ChangeFaults(faults => (faults.IsDown, faults.IsHung) = (!hangs, hangs));
        Produce(Uploaded, End);
        Assert.Equal([0, 0, 0], LocalStarts);

        ShrinkDisks();
        _world.World.RunFor(TimeSpan.FromSeconds(10));
        Assert.All(LocalStarts, start => Assert.InRange(start, Uploaded - 5, Uploaded));

        // More than the space that was free.
        Produce(End, End + 40);
        Bucket.Heal();
        _world.Until(() => LocalStarts.Min() > Uploaded);
        Assert.Equal(Enumerable.Range(0, End + 40).Select(ValueAt), _world.ReadAll(First, _topic).Select(ValueOf));
    }

    [Theory]
    [InlineData("restarted")]
    [InlineData("claimed")]
    public async Task Records_stay_without_an_earlier_confirmation_or_in_another_clusters_store(string fault)
    {
        if (fault == "claimed")
        {
            using var store = new MemoryStore(Bucket.Objects);
            ClusterId other = ClusterId.New(new Random(1));
            (await StoreOwnership.TransferAsync(store, other, TestContext.Current.CancellationToken)).ThrowIfFailed();
        }
        else
        {
            Bucket.ChangeFaults(faults => faults.IsDown = true);
            foreach (BrokerSeat seat in _world.World.Seats)
            {
                seat.Kill();
                seat.Start();
            }

            _world.Until(_world.World.AllReady);
        }

        ShrinkDisks();
        _world.Until(() => _world.World.Seats.All(
            seat => Bucket.HealthOf(seat.Id).Any(condition => condition.Kind == "remote_eviction_blocked")));
        Assert.Equal([0, 0, 0], LocalStarts);
    }

    private static string ValueAt(int offset) => $"<{offset}>".PadRight(1000, '.');

    private void Produce(int first, int end)
    {
        for (int offset = first; offset < end; offset++)
            _world.Produce(First, _topic, ValueAt(offset));
    }

    private void ShrinkDisks()
    {
        // Leaves 32 KiB for records, which also stay out of a headroom of 16 reserves.
        foreach (BrokerSeat seat in _world.World.Seats)
            seat.Disk.Capacity = seat.Disk.UsedBytes + (16 * ReserveBytes) + (32 << 10);
    }
}
