using System.Text;
using Broker.Simulation.Disks;
using Broker.Storage.Inspection;
using Broker.Storage.Tests.Logs;
using Xunit;

namespace Broker.Storage.Tests.Journal;

public sealed class SharedJournalTests
{
    private const int Large = JournalWriter.MaxAppendBytes + 1;
    private const string FirstFile = "/data/journal/0.wal";

    [Fact]
    public void Small_appends_of_all_logs_share_one_write_and_one_flush()
    {
        using var bench = new JournalBench();
        List<string> operations = [];
        bench.Disk.BeforeOperation = (operation, path) => operations.Add($"{operation} {Path.GetExtension(path)}");

        bench.Round(100, 2000, 5000);

        Assert.Equal(["Write .log", "Write .log", "Write .log", "Write .wal", "Flush .wal"], operations);
        bench.AssertSurvivesPowerLoss();
    }

    // The seed decides whether the file system persists names in order.
    [Fact]
    public void A_new_journal_is_durable_before_its_first_use() => Assert.All(Enumerable.Range(1, 6), seed =>
    {
        using var bench = new JournalBench(seed);
        bench.Round(100);
        bench.AssertSurvivesPowerLoss();
    });

    [Fact]
    public void Large_appends_bypass_the_journal()
    {
        using var bench = new JournalBench();
        bench.Round(100, 100);
        bench.Round(Large, 100);
        bench.Round(100, Large);

        Assert.Equal((4, 0), (bench.Writer.Appends, bench.Writer.Overflows));
        bench.AssertSurvivesPowerLoss();
    }

    [Fact]
    public void A_round_without_the_journal_flushes_the_segment_and_leaves_the_pending_block_alone()
    {
        using var bench = new JournalBench();
        bench.Round(100, 100);
        LogEntry pending = LogBench.Make(bench.Logs[2], EntryKind.Data, 1, 100, 1, -1);
        bench.Logs[2].Append(pending);
        pending.Buffer.Release();
        Assert.True(bench.Logs[2].WritePending().IsJournaled);
        List<string> operations = [];
        bench.Disk.BeforeOperation = (operation, path) => operations.Add($"{operation} {Path.GetExtension(path)}");
        var planner = new FlushPlanner(bench.Disk, "/data");
        LogEntry entry = LogBench.Make(bench.Logs[0], EntryKind.Data, 1, 100, 1, -1);
        bench.Logs[0].Append(entry);
        entry.Buffer.Release();
        Assert.Equal(entry.Length, bench.Logs[0].UnwrittenBytes);

        Assert.False(bench.Logs[0].TryWriteWithoutJournal()?.IsJournaled);
        bench.Logs[0].CollectDirty(planner);
        planner.Flush();

        Assert.Equal(["Write .log", "Flush .log"], operations);
    }

    [Fact]
    public void A_pending_truncation_is_left_to_a_round_with_the_journal()
    {
        using var bench = new JournalBench();
        bench.Round(100);
        bench.Truncate(0);

        Assert.Null(bench.Logs[0].UnwrittenBytes);
        Assert.Null(bench.Logs[0].TryWriteWithoutJournal());
        bench.Round(200);
        bench.AssertSurvivesPowerLoss();
    }

    [Fact]
    public void Rounds_with_and_without_it_survive_power_losses() => Assert.All(Enumerable.Range(1, 20), seed =>
    {
        var random = new Random(seed);
        using var bench = new JournalBench(seed);
        for (int step = 0; step < 30; step++)
        {
            bench.BypassesJournal = random.Next(2) == 0;
            if (random.Next(6) == 0)
                bench.Truncate(0);
            bench.Round(1 + random.Next(3000), random.Next(2) * 500, random.Next(2) * 40_000);
            if (random.Next(4) == 0)
                bench.Shared.Maintain();
            if (random.Next(8) == 0)
                bench.AssertSurvivesPowerLoss();
        }

        bench.AssertSurvivesPowerLoss();
    });

    [Fact]
    public void A_checkpoint_flushes_the_segments_before_it_discards_their_records()
    {
        using var bench = new JournalBench();
        bench.Round(100, 100, 100);
        Assert.True(bench.Writer.Rotate());
        bench.Round(100);
        bench.Shared.Maintain();

        Assert.Equal(1, bench.Writer.Checkpoints);
        bench.AssertSurvivesPowerLoss();
    }

    [Fact]
    public void A_full_journal_falls_back_to_the_segments_and_grows_to_its_limit()
    {
        using var bench = new JournalBench();
        for (int i = 0; i < 20; i++)
            bench.Round(100, 100);
        Assert.True(bench.Writer.Overflows > 0);

        bench.Shared.Maintain();
        bench.Round(100, 100);

        Assert.Equal(bench.MaxBytes / 2, bench.Disk.Contents(FirstFile).Length);
        bench.AssertSurvivesPowerLoss();
    }

    [Fact]
    public void A_busy_segment_is_checkpointed_before_the_file_is_full()
    {
        using var bench = new JournalBench { MaxBytes = 2 << 20 };
        bench.AssertSurvivesPowerLoss();
        while (bench.Writer.Checkpoints < 4)
            Round(1);
        bench.Writer.Checkpoint();
        Assert.Equal(1 << 20, bench.Disk.Contents(FirstFile).Length);
        long before = bench.Writer.Checkpoints;

        for (int i = 0; i < 27; i++)
            Round(10_000);
        Assert.Equal(before, bench.Writer.Checkpoints);
        Round(1);
        Assert.Equal(before + 1, bench.Writer.Checkpoints);
        bench.AssertSurvivesPowerLoss();

        void Round(int bytes)
        {
            bench.Round(bytes);
            bench.Shared.Maintain();
        }
    }

    [Fact]
    public void Truncated_entries_are_not_replayed()
    {
        using var bench = new JournalBench();
        bench.Round(100, 100);
        bench.Truncate(1);
        bench.Round(100, Large);

        bench.AssertSurvivesPowerLoss();
    }

    [Fact]
    public void Entries_of_an_earlier_run_are_not_replayed_twice()
    {
        using var bench = new JournalBench();
        bench.Round(100);
        bench.AssertSurvivesPowerLoss();
        bench.Truncate(0);
        bench.Round(Large);

        bench.AssertSurvivesPowerLoss();
    }

    [Fact]
    public void Entries_of_a_deleted_replica_are_not_replayed_into_its_successor()
    {
        using var bench = new JournalBench();
        bench.Round(100, 100);
        bench.Recreate(0);
        bench.Round(500);

        bench.AssertSurvivesPowerLoss();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Logs_that_are_never_opened_keep_their_entries(bool losesPower)
    {
        using var bench = new JournalBench();
        bench.Round(100, 100, 100);
        bench.Crash(losesPower);
        bench.Start(opensLogs: false);

        bench.AssertSurvivesPowerLoss();
    }

    [Fact]
    public void A_failed_checkpoint_is_final_and_the_next_start_repairs_the_segment()
    {
        using var bench = new JournalBench();
        bench.Round(100, 100);
        bench.Writer.Rotate();
        (bench.Disk.FailingFlushes, bench.Disk.FailingPath) = (1, ".log");

        Assert.Throws<FlushFailedException>(bench.Shared.Maintain);
        Assert.Throws<FlushFailedException>(bench.Writer.Checkpoint);
        Assert.Throws<FlushFailedException>(() => bench.Round(0, 0, 100));
        bench.Crash(losesPower: false);
        bench.Start();
        bench.AssertSurvivesPowerLoss();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_loss_of_a_journaled_entry_from_its_segment_is_noticed(bool isCheckpointed)
    {
        using var bench = new JournalBench();
        string segment = bench.FirstSegmentOf(0);
        int length = bench.Disk.Contents(segment).Length;
        bench.Round(100);
        if (isCheckpointed)
            bench.Writer.Checkpoint();
        bench.Crash(losesPower: false);
        if (!isCheckpointed)
            bench.Start(opensLogs: false);
        bench.Crash(losesPower: false);
        bench.Disk.CutOff(segment, length);
        bench.Start();

        Assert.Equal([true, false, false], bench.Logs.Select(JournalBench.Abstains));
    }

    [Theory]
    [InlineData("missing")]
    [InlineData("unreadable")]
    [InlineData("last block")]
    public void A_lost_journal_makes_every_replica_abstain_across_restarts(string fault)
    {
        using var bench = new JournalBench();
        bench.Round(100);
        bench.Crash();
        bench.Disk.UnreadablePath = fault == "unreadable" ? FirstFile : null;
        if (fault == "missing")
            bench.Disk.Lose(FirstFile);
        else if (fault == "last block")
            bench.Disk.FlipBit(FirstFile, 4200, 0);
        Assert.Contains(LogDump.Read(bench.Disk, "/data"), line => line.Problem is { IsError: true });

        bench.Start(opensLogs: false);
        bench.Disk.UnreadablePath = null;
        bench.Crash();
        bench.Start();

        Assert.All(bench.Logs, log => Assert.True(log.Recovery.HasUncertainTail));
        Assert.Equal(["journal-0"], bench.Disk.ListDirectories("/data/damaged"));
    }

    [Fact]
    public void A_disk_too_full_for_the_replay_refuses_the_start_and_loses_nothing()
    {
        using var bench = new JournalBench();
        bench.Round(5000);
        bench.Crash();
        bench.Disk.Capacity = bench.Disk.UsedBytes + 1000;

        Assert.Contains(
            "Free disk space", Assert.Throws<StorageFullException>(() => bench.Start()).Message,
            StringComparison.Ordinal);
        bench.Disk.Capacity = long.MaxValue;
        bench.AssertSurvivesPowerLoss();
    }

    [Fact]
    public void A_small_disk_works_without_the_journal_until_it_has_space()
    {
        using var bench = new JournalBench(isEnabled: false);
        bench.Disk.Capacity = bench.Disk.UsedBytes + 100_000;
        bench.Shared.Maintain();
        bench.Round(100);
        Assert.Equal(0, bench.Writer.Appends);

        bench.Disk.Capacity = long.MaxValue;
        bench.Shared.Maintain();
        bench.Round(100);

        Assert.Equal(1, bench.Writer.Appends);
        bench.AssertSurvivesPowerLoss();
    }

    [Fact]
    public void The_directory_has_format_2_exactly_while_it_has_a_journal()
    {
        using var bench = new JournalBench(isEnabled: false);
        string Meta() => Encoding.UTF8.GetString(bench.Disk.Durable().Contents("/data/meta.json"));
        string before = Meta();
        Assert.Contains("\"format\": 1", before, StringComparison.Ordinal);

        bench.Shared.Maintain();
        bench.Round(100, 100);
        Assert.Contains("\"format\": 2", Meta(), StringComparison.Ordinal);

        (bench.IsEnabled, bench.MaxBytes) = (true, 0);
        bench.AssertSurvivesPowerLoss();
        Assert.Equal(before, Meta());
        Assert.False(bench.Disk.DirectoryExists("/data/journal"));
    }

    [Fact]
    public void The_migration_survives_a_power_loss_at_every_step()
    {
        for (int step = 1; ; step++)
        {
            using var bench = new JournalBench(step, isEnabled: false) { IsEnabled = true };
            (bench.Disk.CrashAt, bench.Disk.KeepsUnflushed) = (bench.Disk.Operations + step, step % 2 == 0);
            try
            {
                bench.Shared.Maintain();
                return;
            }
            catch (DiskCrashedException)
            {
                bench.AssertSurvivesPowerLoss();
                bench.Round(100);
                Assert.Equal(1, bench.Writer.Appends);
            }
        }
    }

    [Fact]
    public void Offline_tools_see_entries_that_only_the_journal_has_and_change_nothing()
    {
        using var bench = new JournalBench();
        bench.Round(100, 100);
        bench.Round(3000);
        bench.Crash();
        int operations = bench.Disk.Operations;
        string replica = bench.Directory.PartitionPath(JournalBench.IdOf(0));

        Assert.Equal([1, 2, 3], LogDump.Read(bench.Disk, replica).Select(line => line.Entry?.Index));
        Assert.Equal([1, 2, 3, 1, 2, 1], LogDump.Read(bench.Disk, "/data").Select(line => line.Entry?.Index));
        Assert.Equal(operations, bench.Disk.Operations);
    }
}
