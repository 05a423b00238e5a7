using Broker.Interleaving;
using Broker.Model;
using Broker.Storage.Tests.Logs;
using Xunit;

namespace Broker.Storage.Tests.Threads;

/// <summary>On real files, because a call of the simulated disk is not atomic.</summary>
public sealed class StorageInterleavingTests : IDisposable
{
    private const int Committed = 6;

    private static string Root => Path.Combine(Path.GetTempPath(), $"storage-interleaving-{Environment.ProcessId}");

    public void Dispose() => Directory.CreateDirectory(Root).Delete(recursive: true);

    [Fact]
    public void A_leased_file_stays_open_and_all_are_closed_in_the_end() =>
        Check(new MissingLock("OpenFiles.GiveBack"), seeds: 200, run => OnDiskAsync(run, LeaseAsync));

    [Fact]
    public void Readers_see_committed_records_during_truncation_and_expiry_and_no_memory_leaks() =>
        Check(new MissingLock("LogReader.Continue"), seeds: 20, run => OnDiskAsync(run, ReadAsync));

    [Fact]
    public void A_flush_ends_although_its_threads_are_disposed() =>
        Check(new MissingLock("FlushThreads.Dispose"), seeds: 50, run => OnDiskAsync(run, FlushAsync));

    [Fact]
    public void Logs_that_compete_for_a_full_read_cache_release_each_range_once() =>
        Check(new MissingLock("ReadAheadCache.Remove"), seeds: 100, run => EvictAsync(run));

    private static async Task EvictAsync(Run run)
    {
        var cache = new ReadAheadCache(2 << 10);
        RangeLoader[] logs = [new(null!, null!, null!, null!), new(null!, null!, null!, null!)];
        Load(logs[0]);
        Load(logs[1]);
        run.Time.Advance(2 * ReadAheadCache.Expiry);

        await run.Together(
            () => Load(logs[0]), () => Load(logs[1]), () => cache.Expire(run.Time), () => cache.RemoveAll(logs[0]));

        Assert.Equal(logs.SelectMany(log => log.Cached).Sum(range => range.Charge), cache.Budget.Used);
        Array.ForEach(logs, cache.RemoveAll);
        Assert.Equal(0, cache.Budget.Used);

        void Load(RangeLoader log)
        {
            var range = new CachedRange(log, null!, default, default(IndexRecord) with { Position = 1 << 10 }, 0);
            if (!cache.TryAdd(range, run.Time))
                return;
            SharedBuffer buffer = SharedBuffer.Rent(range.Length);
            cache.Complete(range, buffer);
            buffer.Release();
            cache.TryRetain(range, run.Time.GetTimestamp())?.Release();
        }
    }

    private static async Task LeaseAsync(Run run, IFileSystem disk, string root)
    {
        using var files = new OpenFiles(disk, capacity: 1);
        var used = new IFile[4];

        await run.Together(
            () => Use(0, "a"), () => Use(1, "a"), () => Use(2, "a"), () => Use(3, "b"), files.CloseUnused,
            () => files.Forget(Path.Combine(root, "a")));
        files.CloseUnused();
        files.CloseUnused();

        Assert.Equal(0, files.Count);
        Assert.All(used, file => Assert.Throws<ObjectDisposedException>(() => file.Length));

        void Use(int user, string name)
        {
            using FileLease lease = files.Lease(Path.Combine(root, name), FileMode.OpenOrCreate);
            Assert.Equal(0, (used[user] = lease.File).Length);
        }
    }

    private static async Task FlushAsync(Run run, IFileSystem disk, string root)
    {
        using IFile file = disk.Open(Path.Combine(root, "a"), FileMode.CreateNew);
        var threads = new FlushThreads(2);

        await run.Together(() => threads.TryFlush([file, file, file]), threads.Dispose);

        Assert.False(threads.TryFlush([file, file]));
    }

    private static async Task ReadAsync(Run run, IFileSystem disk, string root)
    {
        using var bench = new LogBench(disk, root, LogOptions.Default with { SegmentBytes = 5000 }, tailBytes: 6000);
        var budget = new MemoryBudget(1 << 20);
        Append(Committed + 3, term: 1);
        bench.Round();

        await run.Together(Replace, Write, Consume, Consume, Expire, () => bench.Log.Scrub(new(), 1 << 20));
        bench.Round();

        Assert.Null(bench.Log.Damage);
        Assert.Equal([1, 1, 1, 1, 1, 1, 2, 2], bench.Log.Replay(new(1)).Select(entry => entry.Term.Value).ToArray());
        bench.Log.Dispose();
        Assert.Equal((0, 0, 0), (bench.Resources.TailCache.Used, bench.Resources.ReadAhead.Budget.Used, budget.Used));

        void Append(int count, int term)
        {
            for (int i = 0; i < count; i++)
                bench.Append(EntryKind.Data, term, 1000);
        }

        void Replace()
        {
            Append(1, term: 1);
            bench.Log.TruncateFrom(new LogIndex(Committed + 1), new Offset(Committed));
            Append(2, term: 2);
        }

        void Write() => _ = (bench.Round(), bench.Round());

        void Expire()
        {
            bench.Resources.ReleaseUnused();
            bench.Resources.ReleaseUnused();
        }

        void Consume()
        {
            using var slices = new LogSlices { Budget = budget };
            for (int offset = 0; offset < Committed; offset++)
            {
                Assert.Equal(ReadOutcome.Ok, bench.Log.ReadBatches(new(offset), new(Committed), 1500, true, slices));
                slices.ReadAhead?.Run();
                Assert.Equal(1000, Assert.Single(slices.Pieces).Span.Count((byte)(offset + 2)));
            }
        }
    }

    private static void Check(PlantedRace race, int seeds, Func<Run, Task> scenario)
    {
        Interleavings.Explore(scenario, seeds);
        Assert.Throws<InterleavingException>(() => Interleavings.Explore(scenario, seeds: 2000, race));
    }

    private static async Task OnDiskAsync(Run run, Func<Run, IFileSystem, string, Task> scenario)
    {
        using var disk = new PosixFileSystem();
        await scenario(run, disk, Directory.CreateDirectory(Path.Combine(Root, Path.GetRandomFileName())).FullName);
    }
}
