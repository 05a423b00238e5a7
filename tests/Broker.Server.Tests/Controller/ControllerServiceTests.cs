using Broker.Metadata;
using Broker.Model;
using Broker.Replication.Tests.Scheduling;
using Broker.Server.Controller;
using Broker.Server.Controller.Messages;
using Xunit;

namespace Broker.Server.Tests.Controller;

public sealed class ControllerServiceTests
{
    // Made where it is used, on the one thread.
    private ControllerBench Bench => field ??= new ControllerBench();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public void A_stalled_controller_fences_no_broker() => OneThread.Run(async () =>
    {
        using var stop = new CancellationTokenSource();
        Task running = await StartAsync(stop.Token);
        await BeatForAsync(TimeSpan.FromSeconds(1), 1, 2, 3);

        Bench.Time.Advance(TimeSpan.FromMinutes(1));
        await BeatForAsync(TimeSpan.FromSeconds(1));

        Assert.Equal([true, true, true], ControllerBench.Brokers.Select(Bench.Group.Image.IsAlive));
        stop.Cancel();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
    });

    [Fact]
    public void A_silent_broker_is_fenced_and_taken_back_when_it_is_heard_again() => OneThread.Run(async () =>
    {
        using var stop = new CancellationTokenSource();
        Task running = await StartAsync(stop.Token);

        await BeatForAsync(TimeSpan.FromSeconds(10), 1, 2);
        Assert.Equal([true, true, false], ControllerBench.Brokers.Select(Bench.Group.Image.IsAlive));

        await BeatForAsync(TimeSpan.FromSeconds(1), 1, 2, 3);
        Assert.True(Bench.Group.Image.IsAlive(new BrokerId(3)));

        stop.Cancel();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
    });

    [Fact]
    public void A_process_that_is_gone_is_fenced_at_the_next_tick() => OneThread.Run(async () =>
    {
        using var stop = new CancellationTokenSource();
        Task running = await StartAsync(stop.Token);
        await BeatForAsync(TimeSpan.FromSeconds(1), 1, 2, 3);

        var third = new BrokerId(3);
        Bench.ServiceOf(new BrokerId(1)).PeerGone(third, Bench.Details[third].Process);
        await BeatForAsync(TimeSpan.FromMilliseconds(200), 1, 2);

        Assert.False(Bench.Group.Image.IsAlive(third));
        stop.Cancel();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
    });

    [Fact]
    public void All_reports_of_a_tick_become_one_entry() => OneThread.Run(async () =>
    {
        using var stop = new CancellationTokenSource();
        Task running = await StartAsync(stop.Token);
        TopicImage topic = await CreateAsync();
        await BeatForAsync(TimeSpan.FromMilliseconds(200), 1, 2, 3);
        long before = Bench.Group.Image.Index;

        foreach (BrokerId broker in ControllerBench.Brokers)
        {
            var beat = new BrokerHeartbeat(
                broker,
                Bench.Details[broker].Process,
                [.. Enumerable.Range(0, 3).Where(p => topic.Partitions[p].Replicas[0] == broker)
                    .Select(p => new LeadershipReport(topic.Id, p, new Term(1), broker, [broker]))],
                Leaving: false);
            await Bench.Routes[broker].AskAsync(beat, TimeSpan.FromSeconds(1), Token);
        }

        await BeatForAsync(TimeSpan.FromMilliseconds(100), 1, 2, 3);
        Assert.Equal(before + 1, Bench.Group.Image.Index);
        Assert.All(Bench.Group.Image.FindTopic(topic.Id)!.Partitions, p => Assert.Equal(p.Replicas[0], p.Leader));
        stop.Cancel();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
    });

    [Fact]
    public void A_process_that_is_not_registered_is_told_to() => OneThread.Run(async () =>
    {
        using var stop = new CancellationTokenSource();
        Task running = await StartAsync(stop.Token);

        var beat = new BrokerHeartbeat(new BrokerId(2), ProcessIncarnation.New(new Random(9)), [], Leaving: false);
        ControllerReply? reply = await Bench.Routes[new BrokerId(2)].AskAsync(beat, TimeSpan.FromSeconds(1), Token);

        Assert.Equal(ControllerStatus.RegisterFirst, reply!.Status);
        stop.Cancel();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
    });

    [Fact]
    public void A_leader_that_is_left_out_unfences_but_does_not_fence() => OneThread.Run(async () =>
    {
        using var stop = new CancellationTokenSource();
        Task running = await StartAsync(stop.Token);
        await BeatForAsync(TimeSpan.FromSeconds(7), 1, 2);
        Assert.Equal([true, true, false], ControllerBench.Brokers.Select(Bench.Group.Image.IsAlive));

        Bench.IsLeftOut = true;
        await BeatForAsync(TimeSpan.FromSeconds(7), 1, 3);
        Assert.Equal([true, true, true], ControllerBench.Brokers.Select(Bench.Group.Image.IsAlive));

        stop.Cancel();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
    });

    private async Task<Task> StartAsync(CancellationToken cancellation)
    {
        Bench.Group.Lead(new BrokerId(1));
        await Bench.RegisterAllAsync();
        return Bench.ServiceOf(new BrokerId(1)).RunAsync(cancellation);
    }

    private async Task<TopicImage> CreateAsync()
    {
        await Bench.RunAsync(Bench.ClientOf(new BrokerId(2)).CreateTopicsAsync(
            [ControllerBench.Wish("orders")], false, TimeSpan.Zero, Token));
        return Bench.Group.Image.FindTopic("orders")!;
    }

    private async Task BeatForAsync(TimeSpan duration, params int[] brokers)
    {
        for (TimeSpan passed = default; passed < duration; passed += TimeSpan.FromMilliseconds(50))
        {
            foreach (BrokerId broker in brokers.Select(id => new BrokerId(id)))
            {
                var beat = new BrokerHeartbeat(broker, Bench.Details[broker].Process, [], Leaving: false);
                await Bench.Routes[broker].AskAsync(beat, TimeSpan.FromSeconds(1), Token);
            }

            Bench.Time.Advance(TimeSpan.FromMilliseconds(50));
            for (int i = 0; i < 20; i++)
                await Task.Yield();
        }
    }
}
