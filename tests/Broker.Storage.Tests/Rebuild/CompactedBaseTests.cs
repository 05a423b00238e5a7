using Broker.Model;
using Broker.Simulation.Disks;
using Broker.Storage.Tests.Compaction;
using Broker.Storage.Tests.Logs;
using Xunit;

namespace Broker.Storage.Tests.Rebuild;

/// <summary>
/// A log that is given up for a base with compacted segments before it, which come from another replica.
/// </summary>
public sealed class CompactedBaseTests
{
    private const int Entries = 200;
    private static readonly LogOptions Small = LogOptions.Default with { SegmentBytes = 4_000 };

    [Fact]
    public void A_replica_has_what_the_other_had_and_goes_on_behind_it()
    {
        var disk = new SimulatedFileSystem(new Random(1));
        using LogBench source = Compacted(disk);
        LogBench target = Filled(disk, "/target", 30);
        LogBase begin = BaseOf(source.Log);
        Assert.True(begin.Segments.Length > 1 && begin.Index.Value is > 100 and < Entries, $"{begin}");

        Fetch(source.Log, target.Log, begin);
        target.Log.BeginAnewFrom(begin);
        target = target.Reopen();

        AssertSame(source.Log, target.Log, begin);
        LogCheckpoint checkpoint = Assert.IsType<LogCheckpoint>(target.Log.ReadCheckpoint());
        Assert.Equal(begin.Checkpoint.Index, checkpoint.Index);

        // What follows is appended, and the whole outlives a restart.
        target.Append(EntryKind.Data, 2, 50);
        target.Round();
        using LogBench again = target.Reopen();
        Assert.Null(again.Log.Damage);
        Assert.Equal(begin.Index + 1, again.Log.LastIndex);
        Assert.Equal(begin.Index + 1, again.Log.SendableIndex);
    }

    [Fact]
    public void What_has_come_is_not_fetched_again()
    {
        var disk = new SimulatedFileSystem(new Random(1));
        using LogBench source = Compacted(disk);
        using LogBench target = Filled(disk, "/target", 30);
        LogBase begin = BaseOf(source.Log);
        BaseSegment first = begin.Segments[0];
        ReadOnlyMemory<byte> header = source.Log.ReadPiece(first, 0)!.Value;
        Assert.Equal(0, target.Log.StagedBytes(first));

        Assert.True(target.Log.Stage(first, 0, header));

        Assert.Equal(header.Length, target.Log.StagedBytes(first));
        Assert.Equal(0, target.Log.StagedBytes(first with { Checksum = first.Checksum + 1 }));
        Assert.Throws<StorageException>(() => target.Log.BeginAnewFrom(begin));
    }

    [Fact]
    public void A_quarantine_that_outlasts_the_snapshot_is_not_reported_as_new_corruption()
    {
        var disk = new SimulatedFileSystem(new Random(1));
        using LogBench source = Compacted(disk);
        LogBench target = Filled(disk, "/target", 30);
        target.Journal.RecordDamage(LogBench.Group, new LogIndex(1));
        target.Journal.Flush();
        LogBase begin = BaseOf(source.Log);
        Fetch(source.Log, target.Log, begin);
        target.Log.BeginAnewFrom(begin);

        using LogBench installed = target.Reopen();

        Assert.NotNull(installed.Log.Damage);
        Assert.True(installed.Log.Recovery.IsDamageReplaced);
    }

    [Fact]
    public void What_is_damaged_on_either_side_is_not_taken()
    {
        var disk = new SimulatedFileSystem(new Random(1));
        using LogBench source = Compacted(disk);
        using LogBench target = Filled(disk, "/target", 30);
        BaseSegment first = BaseOf(source.Log).Segments[0];
        ReadOnlyMemory<byte> header = source.Log.ReadPiece(first, 0)!.Value;
        byte[] piece = source.Log.ReadPiece(first, header.Length)!.Value.ToArray();
        target.Log.Stage(first, 0, header);

        // What a full disk left in the midst of a frame is not gone on from.
        Assert.Null(source.Log.ReadPiece(first, header.Length + 10));

        piece[^1] ^= 1;
        Assert.False(target.Log.Stage(first, header.Length, piece));
        Assert.Equal(header.Length, target.Log.StagedBytes(first));
        target.Log.Unstage(first);
        Assert.Equal(0, target.Log.StagedBytes(first));

        string path = disk.ListFiles("/source/log").First(name => name.Contains('-', StringComparison.Ordinal)
            && name.EndsWith(".log", StringComparison.Ordinal));
        disk.FlipBit($"/source/log/{path}", (int)first.Length - 20, 3);
        Assert.Null(source.Log.ReadPiece(first, header.Length));
        Assert.NotNull(source.Log.Damage);
    }

    [Fact]
    public void A_segment_that_was_compacted_again_is_gone()
    {
        var disk = new SimulatedFileSystem(new Random(1));
        using LogBench source = Compacted(disk, upTo: 100);
        BaseSegment first = BaseOf(source.Log).Segments[0];
        Assert.NotNull(source.Log.ReadPiece(first, 0));

        Compact(source, keepsEvery: 20, Entries);

        Assert.Null(source.Log.ReadPiece(first, 0));
    }

    [Fact]
    [Trait("Tier", "Default")]
    public void A_power_cut_at_any_step_leaves_the_old_log_or_the_new_one_and_never_damage()
    {
        int begun = 0, kept = 0;
        for (int step = 1; ; step++)
        {
            var disk = new SimulatedFileSystem(new Random(step));
            using LogBench source = Compacted(disk);
            LogBench target = Filled(disk, "/target", 30);
            target.Log.Close();
            target.Journal.Flush();
            LogBase begin = BaseOf(source.Log);
            disk.FlushFileSystem("/");
            bool isOver = Interrupt(disk, step, () =>
            {
                Fetch(source.Log, target.Log, begin);
                target.Log.BeginAnewFrom(begin);
                target = target.Reopen();
            });

            using var after = new LogBench(disk, "/target", Small, tailBytes: 1);
            Assert.Null(after.Log.Damage);
            Assert.DoesNotContain(
                disk.ListFiles("/target/log"), name => name.EndsWith(".log.base", StringComparison.Ordinal));
            if (after.Log.LastIndex.Value == 30)
            {
                kept++;
            }
            else
            {
                AssertSame(source.Log, after.Log, begin);
                begun++;
            }

            if (isOver)
                break;
        }

        Assert.True(begun > 5 && kept > 5, $"{begun} began anew, {kept} stayed what they were");
    }

    private static bool Interrupt(SimulatedFileSystem disk, int step, Action act)
    {
        disk.CrashAt = disk.Operations + step;
        try
        {
            act();
            disk.Crash();
            disk.Restart();
            return true;
        }
        catch (DiskCrashedException)
        {
            disk.Restart();
            return false;
        }
    }

    private static LogBase BaseOf(PartitionLog log) =>
        log.BaseWith(new LogCheckpoint(new LogIndex(Entries), new Term(2), new byte[] { 1, 2, 3 }));

    private static void Fetch(PartitionLog source, PartitionLog target, LogBase begin)
    {
        Assert.True(LogBase.TryRead(begin.ToBytes(), out LogBase? told));
        foreach (BaseSegment segment in told.Segments)
        {
            for (long at = target.StagedBytes(segment); at < segment.Length;)
            {
                ReadOnlyMemory<byte> piece = source.ReadPiece(segment, at)!.Value;
                Assert.True(target.Stage(segment, at, piece));
                at += piece.Length;
            }
        }
    }

    private static void AssertSame(PartitionLog source, PartitionLog target, LogBase begin)
    {
        Assert.Null(target.Damage);
        Assert.Equal(begin.Index, target.LastIndex);
        Assert.Equal(begin.NextOffset, target.NextOffset);
        Assert.Equal(begin.Index + 1, target.SendableIndex);
        for (LogIndex index = new(1); index <= begin.Index; index += 1)
            Assert.Equal(source.TermOf(index), target.TermOf(index));
        Assert.Equal(
            Frames(source).Where(one => one.Index <= begin.Index.Value).Select(one => one.Frame), Frames(target)
                .Select(one => one.Frame));
    }

    private static List<(long Index, string Frame)> Frames(PartitionLog log) =>
        [.. log.Replay(log.FirstIndex).Select(entry => (entry.Index.Value, Convert.ToHexString(entry.Frame.Span)))];

    private static LogBench Compacted(SimulatedFileSystem disk, int upTo = 150)
    {
        LogBench bench = Filled(disk, "/source", Entries);
        bench.Log.WriteCheckpoint(new LogIndex(Entries), new Term(2), [1]);
        Compact(bench, keepsEvery: 10, upTo);
        return bench;
    }

    private static void Compact(LogBench bench, int keepsEvery, int upTo)
    {
        using var policy = new KeepEvery(keepsEvery);
        using LogCompaction pass = bench.Log.BeginCompaction(policy, new LogIndex(upTo), long.MaxValue)!;
        while (pass.TryStep(out CompactionStep step))
            Assert.True(step.Ready is null || bench.Log.Adopt(step.Ready));
    }

    private static LogBench Filled(SimulatedFileSystem disk, string root, int entries)
    {
        disk.CreateDirectory(root);
        disk.FlushFileSystem("/");
        var bench = new LogBench(disk, root, Small, tailBytes: 1);
        for (int i = 1; i <= entries; i++)
            bench.Append(EntryKind.Data, i < 100 ? 1 : 2, 200, span: 2, timestamp: i);
        while (bench.Round().HasMore)
        {
        }

        return bench;
    }
}
