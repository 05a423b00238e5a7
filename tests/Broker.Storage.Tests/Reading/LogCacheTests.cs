using Broker.Model;
using Broker.Simulation.Disks;
using Broker.Storage.Tests.Logs;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace Broker.Storage.Tests.Reading;

/// <summary>What stays in the page cache and the tail cache. Each offset takes 1 MiB of the segment.</summary>
public sealed class LogCacheTests : IDisposable
{
    private const int MiB = 1 << 20;

    private readonly LogBench _bench;
    private long _droppedMiB;

    public LogCacheTests()
    {
        var disk = new SimulatedFileSystem(new Random(1));
        disk.CreateDirectory("/data");
        disk.CacheDropped = (_, to) => _droppedMiB = Math.Max(_droppedMiB, to / MiB);
        _bench = new LogBench(disk, "/data", LogOptions.Default with { KeptInPageCache = 4 * MiB }, 4 * MiB);
    }

    public void Dispose() => _bench.Dispose();

    [Theory]
    [InlineData(false, 4)]
    [InlineData(true, 8)]
    public void A_leader_keeps_more_recent_pages_than_a_follower(bool isFollower, int droppedMiB)
    {
        Write(9, isFollower);
        Assert.Equal(droppedMiB, _droppedMiB);
    }

    [Fact]
    public void Pages_stay_for_a_lagging_consumer_until_it_leaves()
    {
        Write(3);
        Consume(2);
        Write(7);
        Assert.Equal(2, _droppedMiB);

        ((FakeTimeProvider)_bench.Resources.Time).Advance(TimeSpan.FromMinutes(1));
        Write(1);
        Assert.Equal(6, _droppedMiB);
    }

    [Fact]
    public void Old_pages_are_dropped_once_the_slowest_consumer_has_passed_them()
    {
        Write(10);
        _bench.Resources.ReleaseUnused();
        _bench.Resources.ReleaseUnused();
        _droppedMiB = 0;
        Consume(0, 4, 5, 6, 7, 8, 9);
        Assert.Equal(0, _droppedMiB);

        Consume(1, 2, 3, 4, 5, 6, 7, 8, 9);
        Assert.Equal(6, _droppedMiB);
    }

    [Theory]
    [InlineData(false, ReadOutcome.NotInMemory)]
    [InlineData(true, ReadOutcome.Ok)]
    internal void A_follower_uses_the_whole_tail_cache_only_for_consumers(bool hasConsumer, ReadOutcome expected)
    {
        Write(1, isFollower: true);
        if (hasConsumer)
            Consume(0);
        Write(1, isFollower: true);
        using var slices = new LogSlices();
        Assert.Equal(expected, _bench.Log.TryReadBatchesFromMemory(Offset.Zero, new Offset(1), MiB, true, slices));
    }

    [Fact]
    public void The_tail_cache_empties_when_idle_but_keeps_unwritten_entries()
    {
        Write(1);
        _bench.Append(EntryKind.Data, 1, payload: 100);
        _bench.Resources.ReleaseUnused();
        Assert.True(_bench.Resources.TailCache.Used > MiB);

        _bench.Resources.ReleaseUnused();
        Assert.InRange(_bench.Resources.TailCache.Used, 100, 1_000);

        _bench.Round();
        _bench.Resources.ReleaseUnused();
        Assert.Equal(0, _bench.Resources.TailCache.Used);
        Consume(0, 1);
    }

    [Fact]
    public void The_tail_cache_bounds_the_number_of_tiny_entries()
    {
        var disk = new SimulatedFileSystem(new Random(1));
        disk.CreateDirectory("/data");
        using var bench = new LogBench(disk, "/data", tailBytes: 128 * MiB);
        for (int i = 0; i < 20_000; i++)
            bench.Append(EntryKind.Data, 1, payload: 10);
        bench.Round();
        bench.Append(EntryKind.Data, 1, payload: 10);

        using var slices = new LogSlices();
        Assert.Equal(ReadOutcome.NotInMemory, bench.Log.TryReadFramesFromMemory(new(3_000), new(3_000), MiB, slices));
        Assert.Equal(ReadOutcome.Ok, bench.Log.TryReadFramesFromMemory(new(4_000), new(4_000), MiB, slices));
    }

    private void Write(int count, bool isFollower = false)
    {
        for (int i = 0; i < count; i++)
        {
            LogEntry entry = LogBench.Make(_bench.Log, EntryKind.Data, 1, MiB - EntryFrame.HeaderSize, 1, -1);
            _bench.Log.Append(isFollower ? entry with { Mark = default } : entry);
            entry.Buffer.Release();
        }

        _bench.Round();
    }

    private void Consume(params int[] offsets)
    {
        using var slices = new LogSlices { Budget = new MemoryBudget(long.MaxValue) };
        foreach (int offset in offsets)
        {
            _bench.Log.ReadBatches(new Offset(offset), _bench.Log.NextOffset, 1, true, slices);
            Assert.Equal(1, slices.Entries);
        }
    }
}
