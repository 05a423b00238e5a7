using Broker.Model;
using Broker.Simulation.Disks;
using Xunit;

namespace Broker.Storage.Tests.Logs;

public sealed class PinTests
{
    [Fact]
    public void A_pin_keeps_deleted_segments_only_while_they_are_small_next_to_the_free_space()
    {
        var disk = new SimulatedFileSystem(new Random(3));
        disk.CreateDirectory("/data");
        using var bench = new LogBench(
            disk, "/data", LogOptions.Default with { SegmentBytes = 10_000 }, tracksFreeSpace: true);
        for (int i = 0; i < 30; i++)
            bench.Append(EntryKind.Data, 1, 1000);
        bench.Round();
        bench.Log.WriteCheckpoint(new LogIndex(30), new Term(1), new byte[1]);

        // Nine entries to a segment, so two segments are pinned.
        bench.Log.KeptFrom = new LogIndex(10);
        bench.Log.SetLogStart(new LogIndex(28), new Offset(27));
        LeaveFree(100_000);
        Assert.Equal(new Offset(9), bench.Log.FirstOffset);
        LeaveFree(60_000);
        Assert.Equal(new Offset(27), bench.Log.FirstOffset);

        void LeaveFree(long bytes)
        {
            disk.Capacity = disk.UsedBytes + bytes;
            bench.Log.Maintain();
        }
    }
}
