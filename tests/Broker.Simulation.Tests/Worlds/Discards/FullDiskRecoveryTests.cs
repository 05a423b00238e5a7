using Broker.Model;
using Broker.Protocol;
using Broker.Server.Routing;
using Broker.Simulation.Tests.Worlds.Clusters;
using Broker.Simulation.Worlds.Clusters;
using Xunit;
using static Broker.Simulation.Tests.Worlds.Clusters.RoutedWorld;
using static Broker.Simulation.Tests.Worlds.Discards.SmallDiskScenario;

namespace Broker.Simulation.Tests.Worlds.Discards;

/// <summary>Disks fill up while deletion is paused. Nothing may be deleted then, and the space must return.</summary>
public sealed class FullDiskRecoveryTests
{
    private const string Compact = "cleanup.policy=compact";

    [Theory]
    [InlineData("retention.ms=3000")]
    [InlineData("retention.bytes=100000")]
    [InlineData(Compact)]
    public void A_cut_off_broker_refuses_writes_and_frees_its_disk_after_the_pause(string rule)
    {
        using var run = new SmallDiskScenario(1, [rule]);
        run.PauseDeletion();
        run.Fill();
        run.Wait(30);
        Assert.True(run.Read().Count >= run.Acknowledged, "records were deleted by a stale rule");
        Assert.False(run.TryWrite(0));

        run.StartAll();
        run.AssertRecovers();
        Assert.True(run.Read().Count < run.Acknowledged);
    }

    [Fact]
    public void A_queue_keeps_its_finished_jobs_during_the_pause_and_is_trimmed_after_it()
    {
        using var run = new SmallDiskScenario(1, ["broker.queue=true"]);
        Assert.Equal(0, AcceptAll(run));
        run.PauseDeletion();
        run.Fill();
        Assert.InRange(AcceptAll(run), run.Acknowledged, run.Acknowledged + 1);
        run.Wait(20);
        Assert.True(run.Read().Count >= run.Acknowledged);

        run.StartAll();
        run.AssertRecovers();
    }

    [Theory]
    [InlineData(1, 0)]
    [InlineData(1, 90)]
    [InlineData(30, 50)]
    public void Compaction_frees_a_full_disk(int partitions, int livePercent)
    {
        using var run = new SmallDiskScenario(2, [Compact], partitions);
        run.PauseDeletion();
        run.Fill(livePercent);

        run.StartAll();
        run.AssertRecovers();
        run.AssertKeysKept();
    }

    [Fact]
    public void Tombstones_that_fill_a_disk_expire_without_new_records()
    {
        using var run = new SmallDiskScenario(1, [Compact, "delete.retention.ms=20000"]);
        run.PauseDeletion();
        for (int key = 0; run.TryWrite(key, ValueBytes, isTombstone: true); key++)
            Assert.True(key < 1000, "the disks do not fill");

        run.StartAll();
        run.Wait(10);
        Assert.True(run.Read().Count >= run.Acknowledged);
        run.AssertRecovers();
    }

    [Theory]
    [InlineData("delete records")]
    [InlineData("delete the topic")]
    [InlineData("move")]
    [InlineData("grow")]
    public void An_operator_frees_a_disk_that_the_rules_cannot(string how)
    {
        using var run = new SmallDiskScenario(1, ["retention.ms=-1"]);
        run.Fill();
        BrokerId leader = run.Routed.LeaderOf(run.Topic);
        switch (how)
        {
            case "delete records":
                // Less than half of the first segment, whose remainder exceeds the free space.
                Assert.Equal(ErrorCode.None, run.Routed.Run(leader, () => run.World.Seat(leader).Node!.Services!
                    .PartitionService.DeleteRecordsAsync(Caller, new(Name, 0), new Offset(30), false)).Error);
                break;
            case "delete the topic":
                run.Routed.Run(run.Entry, () => run.Services.TopicService.DeleteAsync(Caller, [Name]));
                break;
            case "move":
                run.Move(new(1), new(2));
                break;
            default:
                Array.ForEach(run.Holders, seat => seat.Disk.Capacity *= 2);
                break;
        }

        run.AssertRecovers();
        if (how != "delete the topic")
            run.AssertKeysKept();
    }

    [Fact]
    public void Tiered_records_are_uploaded_and_evicted_from_full_disks()
    {
        using var run = new SmallDiskScenario(1, ["remote.storage.enable=true", "retention.ms=-1"]);
        run.World.Bucket!.ChangeFaults(faults => faults.IsDown = true);
        run.Fill(livePercent: 100);

        run.World.Bucket.Heal();
        run.AssertRecovers();
        run.AssertKeysKept();
    }

    [Fact]
    public void A_snapshot_that_does_not_fit_is_not_fetched_until_there_is_space()
    {
        using var requests = new SnapshotRequests();
        using var run = new SmallDiskScenario(1, [Compact, "segment.bytes=100000"], trace: requests);
        for (int key = 0; key < 200; key++)
            Assert.True(run.TryWrite(key));
        run.Wait(35);
        BrokerSeat small = run.World.Seats[0];
        small.Kill();
        small.Disk.Capacity = Capacity;
        run.StartAll();
        small.Disk.OthersBytes = Capacity - small.Disk.UsedBytes - (100 * ValueBytes);
        int staged = 0;
        small.Pace.Changes += path => staged += path.EndsWith(".log.base", StringComparison.Ordinal) ? 1 : 0;
        run.Move(new(3), new(4), small.Id);
        run.Routed.Until(() => DiskFullOn(small) is not null);

        for (int seconds = 0; seconds < 120; seconds++)
        {
            run.Wait(1);
            Assert.Equal(Name, Assert.Single(DiskFullOn(small)!.Resources!).Name);
        }

        Assert.Contains("MiB free for their leaders' snapshots", DiskFullOn(small)!.Message);
        Assert.Equal(0, staged);
        Assert.InRange(requests.Count, 2, 12);

        small.Disk.OthersBytes = 0;
        run.Wait(5);
        Assert.NotEqual(0, staged);
        run.AssertRecovers();
        run.Routed.Until(() => small.IsLevel(new(run.Topic.Id, 0)));
    }

    [Fact]
    public void No_pause_or_crash_leaves_a_disk_full_for_good() => Searches.Run(fixedSeeds: 4, FillCrashAndRecover);

    [Fact]
    public void A_full_follower_compacts_its_own_log_before_it_needs_a_snapshot()
    {
        using var run = new SmallDiskScenario(1, [Compact], capacities: [Capacity, 7 << 20, 7 << 20]);
        run.PauseDeletion();
        run.Fill(livePercent: 65);

        run.StartAll();
        run.AssertRecovers();
        run.AssertKeysKept();
    }

    private static void FillCrashAndRecover(int seed)
    {
        var random = new Random(seed);
        int[] capacities = [.. Enumerable.Range(0, 3).Select(_ => Capacity + (random.Next(3) * 400_000))];
        using var run = new SmallDiskScenario(
            seed, [Compact, $"segment.bytes={Pick(1 << 30, 1 << 30, 400_000, 50_000)}"], Pick(1, 1, 3, 20), capacities);
        for (int key = Pick(0, 0, 120); key > 0; key--)
            Assert.True(run.TryWrite(1_000_000 + key));
        run.Wait(Pick(0, 35));
        run.PauseDeletion();
        run.Fill(Pick(0, 30, 60));
        if (random.Next(2) == 0)
            Array.ForEach(run.Holders, seat => seat.PowerOff());
        run.StartAll();

        for (int faults = random.Next(4); faults > 0; faults--)
            CrashDuringRewrite(run, run.Holders[random.Next(3)], random.Next(1, 60), powerFails: random.Next(2) == 0);
        run.AssertRecovers();
        run.AssertKeysKept();

        int Pick(params int[] values) => values[random.Next(values.Length)];
    }

    /// <summary>Ends a broker after so many operations on the topic's files, or after five seconds.</summary>
    private static void CrashDuringRewrite(SmallDiskScenario run, BrokerSeat seat, int operations, bool powerFails)
    {
        seat.Pace.Changes = path => operations -= path.Contains($"{run.Topic.Id}", StringComparison.Ordinal) ? 1 : 0;
        run.World.RunUntil(TimeSpan.FromSeconds(5), () => operations <= 0);
        seat.Pace.Changes = null;
        if (powerFails)
            seat.PowerOff();
        else
            seat.Kill();
        run.StartAll();
    }

    private static int AcceptAll(SmallDiskScenario run) => run.Routed.Run(run.Entry, async () =>
    {
        using ICallerSession worker = run.Routed.Open(run.Entry);
        for (int count = 0; ;)
        {
            FetchResult page = await worker.ReceiveAsync(run.Topic, Name, new(100, TimeSpan.FromSeconds(3)), default);
            Assert.Null(page.Error);
            if (page.Records.Count == 0)
                return count;
            Assert.All(await worker.SettleAsync(Name, Receipts(page), Settlement.Accept), Assert.Null);
            count += page.Records.Count;
        }
    });

    private sealed class SnapshotRequests : StringWriter
    {
        public int Count { get; private set; }

        public override void WriteLine(string? value) =>
            Count += value?.Contains("installing its snapshot", StringComparison.Ordinal) == true ? 1 : 0;
    }
}
