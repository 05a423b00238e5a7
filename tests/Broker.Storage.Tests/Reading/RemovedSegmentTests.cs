using Broker.Model;
using Broker.Simulation.Disks;
using Broker.Storage.Tests.Logs;
using Xunit;

namespace Broker.Storage.Tests.Reading;

/// <summary>Retention deletes a segment while the first read after a restart loads its index.</summary>
public sealed class RemovedSegmentTests : IDisposable
{
    private readonly LogBench _bench;

    public RemovedSegmentTests()
    {
        var disk = new SimulatedFileSystem(new Random(1));
        disk.CreateDirectory("/data");
        _bench = new LogBench(disk, "/data", LogOptions.Default with { SegmentBytes = 10_000 });
        for (int i = 0; i < 50; i++)
            _bench.Append(EntryKind.Data, 1, 1000, timestamp: 100 + i);
        _bench.Round();
        _bench.Log.Close();
        _bench.Journal.Flush();
        _bench = _bench.Reopen();
        disk.BeforeLookup = () =>
        {
            disk.BeforeLookup = null;
            _bench.Log.SetLogStart(new LogIndex(20), new Offset(19));
            _bench.Log.WriteCheckpoint(new LogIndex(25), new Term(1), [1]);
            _bench.Log.Maintain();
        };
    }

    [Fact]
    public void A_read_reports_that_its_offset_is_gone()
    {
        using var slices = new LogSlices();
        Assert.Equal(ReadOutcome.BelowStart, _bench.Log.ReadBatches(Offset.Zero, new Offset(50), 100, true, slices));
    }

    [Fact]
    public void A_lookup_by_time_finds_the_first_remaining_record() =>
        Assert.Equal(119, _bench.Log.FindByTimestamp(100, Offset.Zero, new Offset(50))?.MaxTimestamp);

    [Fact]
    public void A_lookup_of_the_highest_timestamp_ignores_the_segment() =>
        Assert.Null(_bench.Log.FindMaxTimestamp(new Offset(5)));

    public void Dispose() => _bench.Dispose();
}
