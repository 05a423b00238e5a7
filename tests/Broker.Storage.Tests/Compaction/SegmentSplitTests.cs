using Broker.Model;
using Broker.Simulation.Disks;
using Broker.Storage.Inspection;
using Broker.Storage.Tests.Logs;
using Xunit;

namespace Broker.Storage.Tests.Compaction;

/// <summary>Compaction of segments that exceed the free disk space, and keep more than that space holds.</summary>
public sealed class SegmentSplitTests
{
    private const int Reserve = 256 << 10, Entries = 140, Payload = 6_000;

    private static readonly LogOptions Options = LogOptions.Default with { SegmentBytes = 450_000 };

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public void A_full_disk_is_compacted_wherever_a_crash_interrupts_it(bool wasCompacted, bool powerFails)
    {
        SimulatedFileSystem full = FullDisk(wasCompacted);
        int operations = Run(crashAt: 0);
        for (int crashAt = 1; crashAt <= operations; crashAt++)
            Run(crashAt);

        int Run(int crashAt)
        {
            SimulatedFileSystem disk = full.Present();
            disk.Capacity = full.UsedBytes + 20_000;
            LogBench bench = Open(disk);
            int before = disk.Operations;
            disk.CrashAt = crashAt == 0 ? 0 : before + crashAt;
            try
            {
                Compact(bench);
            }
            catch (DiskCrashedException)
            {
                (powerFails ? (Action)disk.Restart : disk.RestartProcess)();
                CheckOffline(disk);
                bench = Open(disk);
                Check(bench, disk);
                Compact(bench);
            }

            int count = disk.Operations - before;
            disk.CrashAt = 0;
            Check(bench, disk);
            Assert.InRange(bench.Log.SizeInBytes, 1, (Entries / 2 * Payload) + 50_000);
            bench.Dispose();
            return count;
        }
    }

    [Fact]
    public void A_journaled_log_keeps_its_last_entry_wherever_the_power_fails_in_a_compaction()
    {
        for (int seed = 1; seed <= 2; seed++)
        {
            for (int crashAt = 1; IsInterrupted(seed, crashAt); crashAt++)
                Assert.InRange(crashAt, 1, 1_000);
        }

        static bool IsInterrupted(int seed, int crashAt)
        {
            var disk = new SimulatedFileSystem(new Random(seed));
            disk.CreateDirectory("/data");
            disk.FlushDirectory("/");
            var bench = new LogBench(disk, "/data", Options, 1, isJournaled: true, tracksFreeSpace: true, Reserve);
            Append(bench, 76);
            bench.Log.WriteCheckpoint(bench.Log.LastIndex, bench.Log.LastTerm, [1]);
            bench.Shared!.Maintain();
            Append(bench, 1);
            (disk.Capacity, disk.CrashAt) = (disk.UsedBytes, disk.Operations + crashAt);
            Exception? crash = Record.Exception(() => Compact(bench));
            Assert.True(crash is null or DiskCrashedException, $"{crash}");

            disk.CrashAt = 0;
            disk.Restart();
            using var again = new LogBench(disk, "/data", Options, 1, isJournaled: true);
            Assert.Null(again.Log.Damage);
            Assert.Equal((crashAt, 77), (crashAt, again.Log.LastIndex.Value));
            return crash is not null;
        }
    }

    [Fact]
    public void An_entry_that_is_journaled_after_its_segment_got_a_new_header_survives_a_power_failure()
    {
        var disk = new SimulatedFileSystem(new Random(1)) { KeepsUnflushed = false };
        disk.CreateDirectory("/data");
        disk.FlushDirectory("/");
        var bench = new LogBench(disk, "/data", Options, 1, isJournaled: true, tracksFreeSpace: true, Reserve);
        Append(bench, 76);
        bench.Log.WriteCheckpoint(bench.Log.LastIndex, bench.Log.LastTerm, [1]);
        bench.Shared!.Maintain();
        AppendToJournal();
        (long capacity, disk.Capacity) = (disk.Capacity, disk.UsedBytes);
        Compact(bench);
        disk.Capacity = capacity;
        bench.Resources.Reserve.Look();

        AppendToJournal();
        disk.Restart();

        using var again = new LogBench(disk, "/data", Options, 1, isJournaled: true);
        Assert.Equal((null, 78), (again.Log.Damage, again.Log.LastIndex.Value));

        void AppendToJournal()
        {
            bench.Append(EntryKind.Data, term: 77, Payload);
            Assert.True(bench.Round().IsJournaled);
        }
    }

    [Fact]
    public void A_file_that_is_not_adopted_frees_its_space()
    {
        SimulatedFileSystem disk = FullDisk(wasCompacted: false);
        using LogBench bench = Open(disk);
        using (LogCompaction pass = bench.Log.BeginCompaction(new KeepEvery(2), new(Entries), long.MaxValue)!)
        {
            while (pass.TryStep(out CompactionStep step) && step.Ready is null)
            {
            }

            Assert.Single(disk.ListFiles("/data/log"), name => name.EndsWith(".new", StringComparison.Ordinal));
        }

        Assert.DoesNotContain(disk.ListFiles("/data/log"), name => name.EndsWith(".new", StringComparison.Ordinal));
    }

    [Fact]
    public void A_sealed_log_holds_no_file_open()
    {
        using LogBench bench = Open(FullDisk(wasCompacted: false));
        bench.Log.SealActiveSegment();
        Assert.Equal(0, bench.Log.SealableBytes);

        bench.Resources.OpenFiles.CloseUnused();
        bench.Resources.OpenFiles.CloseUnused();

        Assert.Equal(0, bench.Resources.OpenFiles.Count);
    }

    /// <summary>Two segments. Each entry has its own term, so that a header takes several sectors.</summary>
    private static SimulatedFileSystem FullDisk(bool wasCompacted)
    {
        var disk = new SimulatedFileSystem(new Random(1));
        disk.CreateDirectory("/data");
        disk.FlushDirectory("/");
        using LogBench bench = Open(disk);
        Append(bench, Entries);
        bench.Log.WriteCheckpoint(new LogIndex(Entries), new Term(Entries), [1]);
        if (wasCompacted)
            Compact(bench, keepsEvery: 1);
        bench.Log.Close();
        bench.Journal.Flush();
        return disk;
    }

    private static LogBench Open(SimulatedFileSystem disk)
    {
        var bench = new LogBench(disk, "/data", Options, tailBytes: 1, tracksFreeSpace: true, reserveBytes: Reserve);
        bench.Log.ReadCheckpoint();
        return bench;
    }

    private static void Append(LogBench bench, int count)
    {
        for (int i = 0; i < count; i++)
        {
            int index = (int)bench.Log.LastIndex.Value + 1;
            bench.Append(EntryKind.Data, term: index, Payload, timestamp: index);
            Assert.Equal(WriteStatus.Ok, bench.Round().Status);
        }
    }

    private static void Compact(LogBench bench, int keepsEvery = 2)
    {
        if (bench.Shared is null)
            bench.Log.SealActiveSegment();
        using LogCompaction pass =
            bench.Log.BeginCompaction(new KeepEvery(keepsEvery), new(Entries), long.MaxValue, repeats: true)!;
        while (pass.TryStep(out CompactionStep step))
            Assert.True(step.Ready is null || bench.Log.Adopt(step.Ready));
    }

    /// <summary>Before recovery, the offline readers find each kept entry once, and no corruption.</summary>
    private static void CheckOffline(SimulatedFileSystem disk)
    {
        int operations = disk.Operations;
        Assert.DoesNotContain(
            LogVerify.Run(disk, ["/data/log"]).Replicas.SelectMany(replica => replica.Problems), each => each.IsError);
        Assert.Equal(
            Enumerable.Range(1, Entries / 2).Select(half => 2L * half),
            LogDump.Read(disk, "/data/log").Select(each => each.Entry?.Index ?? 1).Where(index => index % 2 == 0));
        Assert.Equal(operations, disk.Operations);
    }

    private static void Check(LogBench bench, SimulatedFileSystem disk)
    {
        Assert.Null(bench.Log.Damage);
        Assert.Equal(
            Enumerable.Range(1, Entries / 2).Select(half => (2L * half, 2 * half, Payload)),
            bench.Log.Replay(new LogIndex(1)).Where(entry => entry.Index.Value % 2 == 0)
                .Select(each => (each.Index.Value, bench.Log.TermOf(each.Index)!.Value.Value, each.Payload.Length)));
        Assert.Equal(new Offset(99), bench.Log.FindByTimestamp(100, Offset.Zero, new Offset(Entries))?.Offset);
        for (var place = new ScrubPlace(); !place.IsAtEnd;)
            Assert.Null(bench.Log.Scrub(place, 1 << 20).Damage);
        Assert.Empty(LogVerify.Run(disk, ["/data/log"]).Replicas.SelectMany(replica => replica.Problems));
        Assert.DoesNotContain("split", disk.ListFiles("/data/log"));
    }
}
