using Broker.Model;
using Broker.Simulation.Disks;
using Xunit;

namespace Broker.Storage.Tests.Logs;

public sealed class LogGrowthTests
{
    private readonly SimulatedFileSystem _disk = new(new Random(1));

    public LogGrowthTests() => _disk.CreateDirectory("/data");

    [Fact]
    public void Indexes_beyond_the_budget_are_unloaded_and_a_read_loads_them_again()
    {
        const int Entries = 40, Budget = 500;
        using var bench = new LogBench(_disk, "/data", new LogOptions { SegmentBytes = 1000 }, tailBytes: 0);
        for (int i = 0; i < Entries; i++)
            bench.Append(EntryKind.Data, 1, 600);
        bench.Round();
        bench.Log.Dispose();
        LogResources resources = bench.Resources with { Indexes = new IndexBudget(Budget) };
        using var log = PartitionLog.Open(resources, bench.LogPath, LogBench.Group, LogBench.Life, bench.Options);
        using var slices = new LogSlices();

        for (int pass = 0; pass < 2; pass++)
        {
            Assert.Equal(ReadOutcome.Ok, log.ReadBatches(Offset.Zero, new Offset(Entries), 1 << 20, true, slices));
            Assert.Equal(Entries, slices.Entries);
            Assert.True(resources.Indexes.Trim() > Budget, "indexes that were just searched stay");
            Assert.InRange(resources.Indexes.Trim(), 1, Budget);
        }

        int lookups = 0;
        _disk.BeforeLookup = () => lookups++;
        log.ReadBatches(Offset.Zero, new Offset(Entries), 1 << 20, true, slices);
        Assert.InRange(lookups, Entries / 2, Entries);

        long backlog = log.BytesFrom(new Offset(1));
        log.Configure(bench.Options with { KeepsIndexes = true });
        resources.Indexes.Trim();
        resources.Indexes.Trim();
        Assert.Equal(backlog, log.BytesFrom(new Offset(1)));
    }

    [Fact]
    public void Deleted_records_in_a_segment_whose_index_is_not_loaded_do_not_count()
    {
        using var bench = new LogBench(_disk, "/data", new LogOptions { SegmentBytes = 500_000 }, tailBytes: 0);
        for (int i = 0; i < 20; i++)
        {
            bench.Append(EntryKind.Data, 1, 100_000);
            bench.Round();
        }

        bench.Log.Dispose();
        LogResources resources = bench.Resources with { Indexes = new IndexBudget(0) };
        using var log = PartitionLog.Open(resources, bench.LogPath, LogBench.Group, LogBench.Life, bench.Options);

        for (int deleted = 2; deleted <= 3; deleted++)
        {
            log.SetLogStart(new LogIndex(1), new Offset(deleted));
            Assert.False(log.NeedsTrim());
            resources.Indexes.Trim();
            Assert.Equal(0, resources.Indexes.Trim());

            Assert.Equal(20 - deleted, log.BytesFrom(log.LogStartOffset) / 100_000);
            Assert.Equal(20, log.BytesFrom(Offset.Zero) / 100_000);
        }
    }

    [Theory]
    [InlineData(true, new[] { 1, 1, 2, 2 })]
    [InlineData(false, new[] { 6 })]
    public void Only_a_coordinators_log_rolls_at_the_size_of_its_closed_segments(bool isCoordinator, int[] mebibytes)
    {
        using var bench = new LogBench(_disk, "/data");
        bench.Log.IsCoordinator = isCoordinator;
        for (int i = 0; i < 6 * 16; i++)
            bench.Append(EntryKind.Data, 1, 64 << 10);

        bench.Round();

        Assert.Equal(
            mebibytes,
            from name in _disk.ListFiles(bench.LogPath)
            where name.EndsWith(".log", StringComparison.Ordinal)
            select (int)Math.Round(_disk.Contents($"{bench.LogPath}/{name}").Length / (double)(1 << 20)));
    }
}
