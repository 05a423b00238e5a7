using Broker.Model;
using Broker.Simulation.Disks;
using Broker.Storage.Tests.Logs;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace Broker.Storage.Tests.Reading;

/// <summary>Several consumers of one log. A fetch returns one batch, which is also one range of the cache.</summary>
public sealed class SharedReadTests : IDisposable
{
    private const int Batches = 40;
    private const int FrameBytes = 64 << 10;

    /// <summary>For 8 to 16 ranges: a pooled buffer can be twice as large as requested.</summary>
    private const int CacheBytes = 16 * FrameBytes;

    private readonly List<CancellationTokenSource> _connections = [];
    private readonly SimulatedFileSystem _disk = new(new Random(1));
    private readonly LogBench _bench;
    private readonly LogResources _resources;
    private readonly PartitionLog _log;

    public SharedReadTests()
    {
        _disk.CreateDirectory("/data");
        _bench = new LogBench(_disk, "/data");
        for (int i = 0; i < Batches; i++)
            _bench.Append(EntryKind.Data, 1, FrameBytes - EntryFrame.HeaderSize);
        _bench.Round();
        _bench.Log.Dispose();
        _resources = _bench.Resources with { ReadAhead = new ReadAheadCache(CacheBytes) };
        _log = PartitionLog.Open(_resources, _bench.LogPath, LogBench.Group, LogBench.Life, _bench.Options);
    }

    private long CachedBytes => _resources.ReadAhead.Budget.Used;

    public void Dispose()
    {
        _log.Dispose();
        _bench.Dispose();
        _connections.ForEach(connection => connection.Dispose());
    }

    [Theory]
    [InlineData(1)]
    [InlineData(4)]
    public void Ten_consumers_share_each_read(int fetchesPerTurn)
    {
        CancellationToken[] consumers = [.. Enumerable.Range(0, 10).Select(_ => Connect())];
        foreach (CancellationToken consumer in consumers)
            Fetch(consumer, 0, 4);

        long before = _disk.BytesRead;
        for (int from = 4; from < Batches; from += fetchesPerTurn)
        {
            foreach (CancellationToken consumer in consumers)
                Fetch(consumer, from, fetchesPerTurn);
        }

        // Batch 4 was already read ahead.
        Assert.Equal((Batches - 5) * FrameBytes, _disk.BytesRead - before);
        Assert.Equal(0, CachedBytes);
    }

    [Fact]
    public void A_single_consumer_keeps_only_its_next_read()
    {
        Fetch(Connect(), 0, 20);
        AssertCachedRanges(1);
    }

    [Fact]
    public void A_full_cache_keeps_what_the_slower_consumer_needs_first()
    {
        CancellationToken slow = Connect();
        Fetch(slow, 0, 1);
        Fetch(Connect(), 0, 30);
        Assert.InRange(CachedBytes, CacheBytes - (2 * FrameBytes), CacheBytes + FrameBytes);

        long before = _disk.BytesRead;
        Fetch(slow, 1, 4);
        Assert.Equal(before, _disk.BytesRead);
        Fetch(slow, 5, 30);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Nothing_is_kept_for_a_consumer_that_left_or_paused(bool hasLeft)
    {
        Fetch(Connect(), 0, 1);
        CancellationToken fast = Connect();
        Fetch(fast, 0, 5);
        AssertCachedRanges(5);

        if (hasLeft)
            _connections[0].Cancel();
        else
            ((FakeTimeProvider)_resources.Time).Advance(TimeSpan.FromSeconds(10));
        Fetch(fast, 5, 2);
        AssertCachedRanges(1);
    }

    [Fact]
    public void Closing_the_log_releases_its_ranges()
    {
        Fetch(Connect(), 0, 3);
        Assert.NotEqual(0, CachedBytes);
        _log.Dispose();
        Assert.Equal(0, CachedBytes);
    }

    private void AssertCachedRanges(int count) =>
        Assert.InRange(CachedBytes, count * FrameBytes, 2 * count * FrameBytes);

    private CancellationToken Connect()
    {
        _connections.Add(new CancellationTokenSource());
        return _connections[^1].Token;
    }

    private void Fetch(CancellationToken consumer, int from, int count)
    {
        using var slices = new LogSlices { Budget = new MemoryBudget(long.MaxValue), Connection = consumer };
        for (int offset = from; offset < from + count; offset++)
        {
            Assert.Equal(ReadOutcome.Ok, _log.ReadBatches(new(offset), new(Batches), FrameBytes, true, slices));
            ReadOnlySpan<byte> batch = Assert.Single(slices.Pieces).Span;
            Assert.Equal(FrameBytes - EntryFrame.HeaderSize, batch.Count((byte)(offset + 2)));
            slices.ReadAhead?.Run();
        }
    }
}
