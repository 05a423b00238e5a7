using Broker.Model;
using Broker.Simulation.Disks;
using Broker.Storage.Tests.Logs;
using Xunit;

namespace Broker.Storage.Tests.Recovery;

public sealed class StartupFlushTests : IDisposable
{
    private readonly SimulatedFileSystem _disk = new(new Random(1));
    private readonly LogBench _bench;

    public StartupFlushTests()
    {
        _disk.CreateDirectory("/data");
        _disk.FlushDirectory("/");
        _bench = new LogBench(_disk, "/data");
        _bench.Append(EntryKind.Data, 1, 20);
        _bench.Round();
        _bench.Journal.RecordCommit(LogBench.Group, _bench.Log.LastIndex);
    }

    [Theory]
    [InlineData(false, 0)]
    [InlineData(true, 1)]
    public void An_empty_directory_is_flushed_only_if_its_log_is_not_new(bool hasVoted, int expected)
    {
        PartitionId group = LogBench.Group with { Index = 9 };
        if (hasVoted)
            _bench.Journal.RecordVote(group, new Term(1), new BrokerId(1));
        _disk.CreateDirectory("/data/new");
        int flushes = 0;
        _disk.BeforeOperation = (operation, _) => flushes += operation == DiskOperation.FlushDirectory ? 1 : 0;

        using var log = PartitionLog.Open(_bench.Resources, "/data/new", group, LogBench.Life, _bench.Options);

        Assert.Equal(expected, flushes);
    }

    [Fact]
    public void An_intact_log_needs_no_flush_the_first_time_it_opens()
    {
        LogResources resources = Restart();
        _disk.FailingFlushes = 1;

        Assert.Equal(1, Recover(resources));
        Assert.Throws<FlushFailedException>(() => Recover(resources));
    }

    [Fact]
    public void An_idle_log_opens_without_a_change_to_its_files_and_stores_its_index_later()
    {
        LogResources resources = Restart();
        List<string> changed = [];
        int lookups = 0;
        _disk.BeforeOperation = (_, path) => changed.Add(path);
        _disk.BeforeLookup = () => lookups++;

        using var log = PartitionLog.Open(resources, _bench.LogPath, LogBench.Group, LogBench.Life, _bench.Options);

        Assert.DoesNotContain(changed, path => path.StartsWith(_bench.LogPath, StringComparison.Ordinal));
        Assert.Equal(0, lookups);
        log.Close();
        string index = changed.Last(path => path.EndsWith(".index", StringComparison.Ordinal));
        Assert.Equal(2 * IndexRecord.Size, _disk.Contents(index).Length);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Recovered_entries_survive_a_power_loss(bool flushFailed)
    {
        _bench.Append(EntryKind.Data, 1, 5000);
        _bench.Log.WritePending();
        if (flushFailed)
        {
            _bench.Log.CollectDirty(_bench.Planner);
            _disk.FailingFlushes = 1;
            Assert.Throws<FlushFailedException>(_bench.Planner.Flush);
        }

        Assert.Equal(2, Recover(Restart()));
        using var afterPowerLoss = new LogBench(_disk.Durable(), "/data");
        Assert.Equal(2, afterPowerLoss.Log.LastIndex.Value);
    }

    [Fact]
    public void What_recovery_deletes_stays_deleted()
    {
        string leftover = Path.Combine(_bench.LogPath, "1" + StagedSegments.Suffix);
        _disk.Open(leftover, FileMode.CreateNew).Dispose();

        Recover(Restart());
        Assert.False(_disk.Durable().FileExists(leftover));
    }

    public void Dispose() => _bench.Dispose();

    private LogResources Restart()
    {
        _bench.Log.Dispose();
        PartitionId[] logs = [.. Enumerable.Range(0, 100).Select(i => new PartitionId(LogBench.Group.Topic, i))];
        return _bench.Resources with { StartupFlush = StartupFlush.Run(_disk, "/data", logs) };
    }

    private long Recover(LogResources resources)
    {
        using var log = PartitionLog.Open(resources, _bench.LogPath, LogBench.Group, LogBench.Life, _bench.Options);
        return log.LastIndex.Value;
    }
}
