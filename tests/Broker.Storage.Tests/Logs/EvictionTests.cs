using Broker.Model;
using Broker.Simulation.Disks;
using Xunit;

namespace Broker.Storage.Tests.Logs;

public sealed class EvictionTests
{
    private readonly SimulatedFileSystem _disk = new(new Random(3));

    public EvictionTests()
    {
        _disk.CreateDirectory("/data");
        _disk.FlushDirectory("/");
    }

    [Theory]
    [InlineData(8, 30, 0, null)]
    [InlineData(17, 30, 0, 9L)]
    [InlineData(30, 30, 0, 30L)]
    [InlineData(30, 20, 0, 18L)]
    [InlineData(30, 30, 20_000, 9L)]
    [InlineData(30, 30, -1, null)]
    public void Only_whole_uploaded_segments_beyond_the_limit_are_evicted(
        long uploaded, long notAbove, long maxBytes, long? start)
    {
        using LogBench bench = FourSegments();
        Epoch? cut = bench.Log.EvictionCut(-1, maxBytes, new Offset(uploaded), new LogIndex(notAbove));
        Assert.Equal(start, cut?.FirstOffset.Value);
    }

    [Fact]
    public void An_eviction_is_not_taken_for_a_deletion_after_a_crash_or_in_a_snapshot()
    {
        LogBench crashed = FourSegments();
        var checkpoint = new LogCheckpoint(new LogIndex(30), new Term(1), new byte[1]);
        crashed.Log.SetLogStart(new LogIndex(1), new Offset(3));
        crashed.Log.WriteCheckpoint(checkpoint.Index, checkpoint.Term, checkpoint.State.Span);
        crashed.Log.SetLogStart(new LogIndex(19), crashed.Log.DeletedBelow);
        crashed.Log.Maintain();
        _disk.Crash();
        _disk.Restart();

        using var bench = new LogBench(_disk, "/data");
        Assert.Equal((3, 18), (bench.Log.DeletedBelow.Value, bench.Log.LogStartOffset.Value));
        Assert.Equal(new Offset(3), bench.Log.BaseWith(checkpoint).LogStartOffset);
    }

    [Fact]
    public void An_upload_reads_the_frames_of_batches_only()
    {
        using LogBench bench = FourSegments();
        bench.Append(EntryKind.RemoteManifest, 1, 100, span: 0);
        bench.Append(EntryKind.Data, 1, 100);
        bench.Append(EntryKind.Data, 1, 100);
        bench.Round();

        using var slices = new LogSlices();
        Assert.Equal(ReadOutcome.Ok, bench.Log.ReadDataFrames(new Offset(29), new Offset(31), 1 << 20, true, slices));
        Assert.Equal([30L, 32L], slices.Frames.Select(frame => frame.Index.Value));
    }

    /// <summary>Nine records to a segment.</summary>
    private LogBench FourSegments()
    {
        var bench = new LogBench(_disk, "/data", LogOptions.Default with { SegmentBytes = 10_000 });
        for (int i = 0; i < 30; i++)
            bench.Append(EntryKind.Data, 1, 1000);
        bench.Round();
        return bench;
    }
}
