using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Model;
using Broker.Replication.Tests.Scheduling;
using Broker.Server.Configuration;
using Broker.Server.Controller.Balancing;
using Xunit;

namespace Broker.Server.Tests.Controller.Balancing;

/// <summary>The balancer's timing and throttle, on a fake clock. Twelve single replicas start on broker 1.</summary>
public sealed class BalancerTests
{
    private static readonly BrokerId One = new(1);
    private static readonly BrokerId Three = new(3);
    private static readonly TopicId Topic = TopicId.New(new Random(1));

    private BalancerOptions _options = new() { ConcurrentMoves = 2 };
    private Balancer _balancer = null!;

    // Made where it is used, on the one thread.
    private ControllerBench Bench => field ??= ControllerBench.LedBy(1);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private PartitionTable Partitions => Bench.Group.Image.FindTopic(Topic)!.Partitions;

    private int Moving => Partitions.Count(partition => partition.Reassignment is not null);

    [Fact]
    public void Moves_wait_for_the_delay_and_run_a_few_at_a_time_until_the_cluster_is_even() => Run(async () =>
    {
        await PassAsync(55);
        Assert.Equal((0, BalancerActivity.Waiting, 8), (Moving, _balancer.Current!.State, _balancer.Current.Planned));
        await PassAsync(10);
        for (int round = 0; round < 4; round++)
        {
            Assert.Equal((2, BalancerActivity.Moving), (Moving, _balancer.Current!.State));
            FinishMoves();
            await PassAsync(10);
        }

        await PassAsync(600);
        Assert.Equal([4, 4, 4], Partitions.CountBy(partition => partition.Replicas.Single()).Select(b => b.Value));
        BalancerReport report = await _balancer.DescribeAsync(isPreview: false, Token);
        Assert.Equal((BalancerActivity.Balanced, 8), (report.State, report.Recent.Length));
        Assert.All(report.Recent, move => Assert.Equal("replicas", move.Reason));
    });

    [Fact]
    public void A_restart_of_a_broker_restarts_the_delay() => Run(async () =>
    {
        await PassAsync(50);
        Bench.Group.Commit(Bench.Details[Three] with { Process = ProcessIncarnation.New(new Random(9)) });
        await PassAsync(50);
        Assert.Equal(0, Moving);
        await PassAsync(15);
        Assert.Equal(2, Moving);
    });

    [Fact]
    public void A_pause_lets_running_moves_finish_and_starts_none() => Run(async () =>
    {
        await PassAsync(65);
        _options = _options with { IsPaused = true };
        FinishMoves();
        await PassAsync(120);
        Assert.Equal((0, BalancerActivity.Paused), (Moving, _balancer.Current!.State));
        Assert.Equal(6, (await _balancer.DescribeAsync(isPreview: true, Token)).PlannedMoves);
    });

    [Fact]
    public void A_partition_that_is_pinned_after_the_plan_was_made_stays() => Run(async () =>
    {
        await PassAsync(65);
        Bench.Group.Commit(new PartitionsPinned(Topic, [.. Enumerable.Range(0, 12)], true));
        FinishMoves();
        await PassAsync(120);
        Assert.Equal(10, Partitions.Count(partition => partition.Replicas.SequenceEqual([One])));
    });

    [Fact]
    public void A_full_disk_is_relieved_without_the_delay() => Run(async () =>
    {
        Bench.Disks[One] = Disk(room: 100);
        await PassAsync(7);
        BalancerReport report = await _balancer.DescribeAsync(isPreview: false, Token);
        Assert.Equal(["disk", "disk"], report.Running.Select(move => move.Reason));
    });

    [Fact]
    public void A_move_to_a_disk_that_has_filled_is_cancelled() => Run(async () =>
    {
        await PassAsync(65);
        Assert.Contains(Partitions, partition => partition.Target.Contains(Three));
        Bench.Disks[Three] = Disk(room: 0);
        await PassAsync(7);
        Assert.DoesNotContain(Partitions, partition => partition.Target.Contains(Three));
    });

    [Fact]
    public void Moves_without_progress_are_reported_as_stuck() => Run(async () =>
    {
        await PassAsync(370);
        Assert.Equal(BalancerActivity.Stuck, _balancer.Current!.State);
        Assert.Contains("2 reassignment(s) made no progress", _balancer.Current.Message, StringComparison.Ordinal);
        FinishMoves();
        await PassAsync(2);
        Assert.Equal(BalancerActivity.Moving, _balancer.Current.State);
    });

    [Fact]
    public void Moves_that_their_leader_reports_as_blocked_take_no_slot() => Run(async () =>
    {
        await PassAsync(65);
        Assert.Equal(2, Moving);
        SortedSet<PartitionId> blocked = [.. Enumerable.Range(0, Partitions.Count)
            .Where(i => Partitions[i].Reassignment is not null).Select(i => new PartitionId(Topic, i))];
        Bench.Disks[One] = Bench.Disks[One] with { BlockedMoves = blocked };
        await PassAsync(15);
        Assert.Equal(4, Moving);
    });

    [Fact]
    public void Only_the_metadata_leader_balances() => Run(async () =>
    {
        Bench.Group.Lead(Three);
        await PassAsync(120);
        Assert.Equal(0, Moving);
        Assert.Null(_balancer.Current);
    });

    private static RoomReport Disk(long room) => new(room, new Dictionary<PartitionId, long>()) { Capacity = 1000 };

    private void Run(Func<Task> test) => OneThread.Run(async () =>
    {
        await Bench.RegisterAllAsync();
        foreach (BrokerId broker in ControllerBench.Brokers)
            Bench.Disks[broker] = Disk(room: 900);
        Bench.Group.Commit(new TopicCreated(
            Topic, "t", [.. Enumerable.Repeat<ImmutableArray<BrokerId>>([One], 12)], Bench.Group.Image.ConfigsOf(One)));
        Bench.LeadAll("t");
        _balancer = Bench.BalancerOf(One, () => _options);
        using var stop = new CancellationTokenSource();
        Task running = _balancer.RunAsync(stop.Token);
        await test();
        stop.Cancel();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
    });

    private async Task PassAsync(int seconds)
    {
        for (int tick = 0; tick < 2 * seconds; tick++)
        {
            Bench.Time.Advance(TimeSpan.FromMilliseconds(500));
            for (int turn = 0; turn < 20; turn++)
                await Task.Yield();
        }
    }

    private void FinishMoves()
    {
        Bench.Group.Commit(new ReassignmentsFinished(
            [.. Partitions.Select((partition, i) => new FinishedMove(Topic, i, partition.Reassignment?.At ?? 0))]));
        Bench.LeadAll("t");
    }
}
