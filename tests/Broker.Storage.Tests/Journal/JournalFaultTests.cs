using Broker.Simulation.Disks;
using Xunit;

namespace Broker.Storage.Tests.Journal;

/// <summary>Seeded workloads on several logs, under crashes and corruption.</summary>
public sealed class JournalFaultTests
{
    [TieredProperty(60)]
    public void Crashes_and_failed_flushes_lose_nothing_and_are_not_taken_for_corruption(int high, byte low)
    {
        var random = new Random((high << 8) + low);
        using var bench = new JournalBench(random.Next());
        bench.Disk.KeepsUnflushed = true;
        for (int life = 0; life < 8; life++)
        {
            // Early crashes hit the replay.
            bench.Crash(losesPower: random.Next(3) > 0);
            bench.Disk.CrashAt = bench.Disk.Operations + 1 + random.Next(random.Next(3) == 0 ? 40 : 250);
            bench.Disk.BeforeOperation = (_, _) => bench.Disk.FailingFlushes = random.Next(150) == 0 ? 1 : 0;
            try
            {
                bench.Start();
                bench.AssertNothingLost();
                Work(bench, random, steps: 100);
            }
            catch (Exception crash) when (crash is DiskCrashedException or FlushFailedException)
            {
                bench.Disk.FailingFlushes = 0;
            }
        }

        bench.Crash();
        bench.Start();
        bench.AssertNothingLost();
        Assert.False(bench.Disk.DirectoryExists("/data/damaged"));
    }

    [TieredProperty(200)]
    public void After_corruption_a_replica_has_what_it_acknowledged_or_abstains(int high, byte low)
    {
        var random = new Random((high << 8) + low);
        using var bench = new JournalBench(random.Next());
        Work(bench, random, random.Next(30));
        bench.Round(50, 50, 50);
        bool losesPower = random.Next(4) > 0;
        bench.Crash(losesPower);
        Corrupt(bench.Disk, $"/data/journal/{random.Next(2)}.wal", random);

        bench.Start(opensLogs: random.Next(2) == 0);
        bench.Crash();
        bench.Start();

        bench.AssertNothingLost(unlessAbstaining: losesPower);
    }

    [Fact]
    public void A_block_that_the_disk_dropped_is_detected_by_its_successor()
    {
        const string Path = "/data/journal/0.wal";
        using var bench = new JournalBench();
        byte[] unused = bench.Disk.Contents(Path)[4096..8192];
        bench.Round(100);
        bench.Round(0, 100);
        bench.Crash();
        Overwrite(bench.Disk, Path, unused, 4096);
        bench.Start();

        Assert.True(JournalBench.Abstains(bench.Logs[0]));
        Assert.Equal(2, bench.Logs[1].LastIndex.Value);
    }

    [Fact]
    public async Task Checkpoints_run_beside_rounds_on_real_files()
    {
        DirectoryInfo root = Directory.CreateTempSubdirectory("journal-");
        try
        {
            using var files = new PosixFileSystem();
            using var bench = new JournalBench(files, root.FullName);
            Task rounds = Task.Run(() => Work(bench, new Random(1), 400), TestContext.Current.CancellationToken);
            while (!rounds.IsCompleted)
            {
                bench.Shared.Maintain();
                await Task.Yield();
            }

            await rounds;
            bench.Recreate(0);
            bench.Round(100, 100, 100);
            byte[] flushed = File.ReadAllBytes(bench.FirstSegmentOf(0));
            bench.Round(100);
            bench.Dispose();
            File.WriteAllBytes(bench.FirstSegmentOf(0), flushed);
            bench.Start();

            bench.AssertNothingLost();
            Assert.False(bench.AnyAbstains);
        }
        finally
        {
            root.Delete(recursive: true);
        }
    }

    private static void Work(JournalBench bench, Random random, int steps)
    {
        int Size() => random.Next(40) switch
        {
            0 => JournalWriter.MaxAppendBytes + 1,
            < 4 => random.Next(20_000),
            < 15 => 0,
            _ => random.Next(1500),
        };

        for (int step = 0; step < steps; step++)
        {
            switch (random.Next(14))
            {
                case 0:
                    bench.Truncate(random.Next(JournalBench.Partitions));
                    break;
                case 1:
                    bench.Writer.Rotate();
                    break;
                case 2 or 3:
                    bench.Shared.Maintain();
                    break;
                default:
                    bench.Round(Size(), Size(), Size());
                    break;
            }
        }
    }

    private static void Corrupt(SimulatedFileSystem disk, string path, Random random)
    {
        int length = disk.Contents(path).Length;
        int at = random.Next(random.Next(2) == 0 ? 12_000 : length), page = at & ~4095;
        switch (random.Next(6))
        {
            case 0:
                disk.Lose(path);
                break;
            case 1:
                disk.CutOff(path, random.Next(2) == 0 ? at : page);
                break;
            case 2:
                Overwrite(disk, path, new byte[random.Next(2) == 0 ? 4096 : length - page], page);
                break;
            case 3:
                Overwrite(disk, path, disk.Contents(path)[^4096..], page);
                break;
            default:
                disk.FlipBit(path, at, random.Next(8));
                break;
        }
    }

    private static void Overwrite(SimulatedFileSystem disk, string path, byte[] bytes, int position)
    {
        using IFile file = disk.Open(path, FileMode.Open);
        file.Write(bytes, position);
        file.Flush();
    }
}
