using Broker.Model;
using Broker.Simulation.Disks;
using Broker.Storage.Tests.Compaction;
using Broker.Storage.Tests.Logs;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace Broker.Storage.Tests.Reading;

public sealed class ReadAheadTests : IDisposable
{
    private const int Batches = 200;
    private const int FetchBytes = 1_000;

    private readonly SimulatedFileSystem _disk = new(new Random(1));
    private readonly LogSlices _slices = new() { Budget = new MemoryBudget(1 << 20) };
    private readonly LogBench _bench;

    public ReadAheadTests()
    {
        _disk.CreateDirectory("/data");

        // Five batches fill a fetch and a segment, and so a range of the cache.
        var written = new LogBench(_disk, "/data", LogOptions.Default with { SegmentBytes = 1_500 });
        for (int i = 0; i < Batches; i++)
            written.Append(EntryKind.Data, 1, payload: 200, timestamp: i);
        written.Round();
        _bench = written.Reopen();
    }

    private long CachedBytes => _bench.Resources.ReadAhead.Budget.Used;

    public void Dispose() => _bench.Dispose();

    [Fact]
    public void A_sequential_consumer_is_served_from_memory_after_two_reads()
    {
        PlanFromOffset10();
        while (_slices.NextOffset < new Offset(Batches))
        {
            Assert.True(Assert.IsType<ReadAhead>(_slices.ReadAhead).Run());
            Offset from = _slices.NextOffset;
            Assert.Equal(
                ReadOutcome.Ok, _bench.Log.TryReadBatchesFromMemory(from, new(Batches), FetchBytes, true, _slices));
            Assert.Equal((from, from + 5), (_slices.FirstOffset, _slices.NextOffset));
            Assert.True(_slices.Budget!.Used >= FetchBytes);
        }

        _slices.Clear();
        Assert.Equal((0, 0), (CachedBytes, _slices.Budget!.Used));
    }

    [Fact]
    public void Results_equal_plain_reads_whatever_the_consumer_requests_next()
    {
        var random = new Random(7);
        (long from, int maxBytes) = (0, FetchBytes);
        for (int i = 0; i < 2_000; i++)
        {
            maxBytes = random.Next(6) == 0 ? random.Next(1, 2_000) : maxBytes;
            Read(from, random.Next(3) == 0 ? from + random.Next(12) : Batches, maxBytes, random.Next(4) > 0);
            if (random.Next(4) > 0)
                _slices.ReadAhead?.Run();
            from = _slices.Entries == 0 || random.Next(20) == 0 ? random.Next(Batches) : _slices.NextOffset.Value;
        }
    }

    [Fact]
    public void Truncated_batches_are_not_served()
    {
        Assert.True(PlanFromOffset10().Run());
        _bench.Log.TruncateFrom(new LogIndex(13), new Offset(12));
        _bench.Append(EntryKind.Data, 2, payload: 50);
        Read(10);
        Assert.Equal(450, _slices.Bytes);
    }

    [Fact]
    public void Deleted_batches_are_not_served()
    {
        Assert.True(PlanFromOffset10().Run());
        _bench.Log.SetLogStart(new LogIndex(13), new Offset(12));
        Assert.Equal(ReadOutcome.BelowStart, Read(10));
    }

    [Fact]
    public void Compacted_batches_are_not_served()
    {
        Assert.True(PlanFromOffset10().Run());
        _bench.Log.WriteCheckpoint(new LogIndex(Batches), new Term(1), [1]);
        using LogCompaction pass = _bench.Log.BeginCompaction(new KeepEvery(10), new(Batches), long.MaxValue)!;
        while (pass.TryStep(out CompactionStep step))
            Assert.True(step.Ready is null || _bench.Log.Adopt(step.Ready));
        Read(10);
        Assert.Equal(new Offset(19), _slices.FirstOffset);
    }

    [Theory]
    [InlineData("flipped bit")]
    [InlineData("truncated file")]
    [InlineData("read error")]
    public void A_disk_fault_quarantines_the_log_and_serves_nothing(string fault)
    {
        ReadAhead next = PlanFromOffset10();

        // This loads the segment's index, so that the read-ahead is the first to meet the fault.
        using var plain = new LogSlices();
        _bench.Log.ReadBatches(new Offset(10), new Offset(11), FetchBytes, true, plain);
        string path = Path.Combine(_bench.LogPath, "00000000000000000011.log");
        byte[] payload = [.. Enumerable.Repeat((byte)12, 200)];
        int position = _disk.Contents(path).AsSpan().IndexOf(payload);
        if (fault == "flipped bit")
            _disk.FlipBit(path, position, 0);
        else if (fault == "truncated file")
            _disk.CutOff(path, position);
        else
            _disk.UnreadablePath = path;

        Assert.False(next.Run());
        Assert.Equal((ReadOutcome.Damaged, 0, 0), (Read(10), _slices.Bytes, CachedBytes));
        Assert.NotNull(_bench.Log.Damage);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void An_abandoned_read_ahead_expires(bool hasRun)
    {
        ReadAhead next = PlanFromOffset10();
        if (hasRun)
            Assert.True(next.Run() && CachedBytes > 0);
        ((FakeTimeProvider)_bench.Resources.Time).Advance(TimeSpan.FromMinutes(1));
        _bench.Resources.ReleaseUnused();
        next.Run();
        Assert.Equal(0, CachedBytes);
    }

    [Fact]
    public void A_full_cache_reads_nothing_ahead()
    {
        MemoryBudget budget = _bench.Resources.ReadAhead.Budget;
        budget.Reserve(budget.Capacity);
        Assert.False(PlanFromOffset10().Run());
        Assert.Equal((ReadOutcome.Ok, FetchBytes, budget.Capacity), (Read(10), _slices.Bytes, CachedBytes));
    }

    [Fact]
    public void Batches_that_were_read_ahead_need_response_memory()
    {
        Assert.True(PlanFromOffset10().Run());
        _slices.Budget!.Reserve(_slices.Budget.Capacity);
        _bench.Log.ReadBatches(new Offset(10), new Offset(Batches), FetchBytes, true, _slices);
        Assert.Equal((true, 0), (_slices.IsThrottled, _slices.Bytes));
    }

    [Fact]
    public void No_file_is_read_without_response_memory()
    {
        _disk.UnreadablePath = Path.Combine(_bench.LogPath, "00000000000000000011.log");
        _slices.Budget!.Reserve(_slices.Budget.Capacity);
        Assert.Equal(ReadOutcome.Ok, _bench.Log.ReadBatches(new(10), new(Batches), FetchBytes, true, _slices));
        Assert.True(_slices.IsThrottled);

        _slices.Budget.Release(_slices.Budget.Capacity);
        Assert.Equal(ReadOutcome.Damaged, Read(10));
    }

    [Fact]
    public void A_read_error_while_the_index_loads_is_reported_for_its_segment()
    {
        _disk.UnreadablePath = Path.Combine(_bench.LogPath, "00000000000000000011.log");

        Assert.Equal(ReadOutcome.Damaged, Read(12));
        Assert.Equal(new LogIndex(11), _bench.Log.Damage!.At);
    }

    [Theory]
    [InlineData(FetchBytes, FetchBytes)]
    [InlineData(1 << 20, 0)]
    public void Memory_pressure_spares_small_reads_of_files(int maxBytes, long expected)
    {
        var pressure = new HeapPressure();
        pressure.Sample(limit: 1 << 30, used: 1 << 30, live: 1 << 30, TimeSpan.Zero);
        var budget = new MemoryBudget(1 << 20) { MaxDivisor = 2, Pressure = pressure };
        budget.Reserve(budget.Limit);
        using var slices = new LogSlices { Budget = budget };

        _bench.Log.ReadBatches(new(10), new(Batches), maxBytes, true, slices);

        Assert.Equal(expected, slices.Bytes);
    }

    private ReadAhead PlanFromOffset10()
    {
        Read(0);
        Assert.Null(_slices.ReadAhead);
        Read(5);
        return Assert.IsType<ReadAhead>(_slices.ReadAhead);
    }

    /// <summary>Reads as a consumer, and compares the result with a plain read.</summary>
    private ReadOutcome Read(long from, long limit = Batches, int maxBytes = FetchBytes, bool atLeastOne = true)
    {
        using var plain = new LogSlices();
        ReadOutcome outcome = _bench.Log.ReadBatches(new(from), new(limit), maxBytes, atLeastOne, _slices);
        Assert.Equal(_bench.Log.ReadBatches(new(from), new(limit), maxBytes, atLeastOne, plain), outcome);
        Assert.Equal((plain.FirstOffset, plain.NextOffset), (_slices.FirstOffset, _slices.NextOffset));
        Assert.Equal(BytesOf(plain), BytesOf(_slices));
        return outcome;

        static byte[] BytesOf(LogSlices slices) => [.. slices.Pieces.SelectMany(piece => piece.ToArray())];
    }
}
