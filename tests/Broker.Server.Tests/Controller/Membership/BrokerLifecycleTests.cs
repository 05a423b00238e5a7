using Broker.Metadata;
using Broker.Model;
using Broker.Replication.Tests.Scheduling;
using Broker.Server.Controller;
using Broker.Server.Controller.Membership;
using Broker.Server.Controller.Messages;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace Broker.Server.Tests.Controller.Membership;

public sealed class BrokerLifecycleTests
{
    // Made where it is used, on the one thread.
    private ControllerBench Bench => field ??= ControllerBench.LedBy(1);

    [Fact]
    public void A_broker_of_an_older_version_than_the_cluster_ends_and_says_why() => OneThread.Run(async () =>
    {
        var refused = await Assert.ThrowsAsync<RefusedByClusterException>(() => RunAsync(
            new BrokerWish(default, Details with { NewestLevel = FeatureLevel.Oldest })));
        Assert.Contains("supports feature levels 1 to 1", refused.Message, StringComparison.Ordinal);
        Assert.Contains("Start it with a newer version", refused.Message, StringComparison.Ordinal);
    });

    [Fact]
    public void A_broker_of_another_cluster_ends_and_says_why() => OneThread.Run(async () =>
    {
        ClusterId other = ClusterId.New(new Random(5));
        var refused = await Assert.ThrowsAsync<RefusedByClusterException>(
            () => RunAsync(new BrokerWish(other, Details)));
        Assert.Contains(other.ToString(), refused.Message, StringComparison.Ordinal);
    });

    [Fact]
    public void A_broker_whose_id_is_taken_waits_until_it_is_free() => OneThread.Run(async () =>
    {
        await Bench.RegisterAllAsync();
        BrokerRegistered second = Details with
        {
            Incarnation = Incarnation.New(new Random(8)),
            Process = ProcessIncarnation.New(new Random(8)),
        };
        BrokerLifecycle waiting = LifecycleOf(new BrokerWish(default, second));
        using var stop = new CancellationTokenSource();
        Task running = waiting.RunAsync(stop.Token);
        Bench.Group.Commit(new BrokerFenced(second.Broker, Details.Process));
        await Bench.RunAsync(Done(waiting.Registered));
        Assert.Equal(second.Incarnation, Bench.Group.Image.Brokers[second.Broker].Incarnation);
        stop.Cancel();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
    });

    [Theory]
    [InlineData(LeadershipReporter.MaxUrgent, true)]
    [InlineData(LeadershipReporter.MaxUrgent + 1, false)]
    public void Few_new_leaders_are_committed_without_a_tick(int partitions, bool isAtOnce) => OneThread.Run(async () =>
    {
        await Bench.RegisterAllAsync();
        TopicWish spec = ControllerBench.Wish("orders", partitions) with { Assignments = [], Configs = [] };
        await Bench.Routes[Details.Broker].AskAsync(new CreateTopics([spec], false), TimeSpan.FromSeconds(1), default);
        TopicId topic = spec.Id;
        var reporter = new LeadershipReporter(
            id => new LeadershipReport(id.Topic, id.Index, new Term(1), Details.Broker, [.. ControllerBench.Brokers]));
        using var stop = new CancellationTokenSource();
        Task leading = Bench.ServiceOf(new BrokerId(1)).RunAsync(stop.Token);
        Task running = LifecycleOf(new BrokerWish(default, Details), reporter).RunAsync(stop.Token);

        // The second report follows a heartbeat that the image has not confirmed yet.
        await ElectAsync(0, 1);
        await ElectAsync(1, partitions - 1);

        Assert.Equal(isAtOnce ? partitions : 1, Led());
        for (int tick = 0; tick < 3; tick++)
        {
            Bench.Time.Advance(ControllerTimings.Default.Tick);
            await ElectAsync(0, 0);
        }

        Assert.Equal(partitions, Led());
        stop.Cancel();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => leading);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);

        int Led() => Bench.Group.Image.FindTopic(topic)!.Partitions.Count(each => each.Leader == Details.Broker);

        async Task ElectAsync(int first, int count)
        {
            foreach (int index in Enumerable.Range(first, count))
                reporter.Changed(new PartitionId(topic, index));
            for (int step = 0; step < 100; step++)
                await Task.Yield();
        }
    });

    private BrokerRegistered Details => Bench.Details[new BrokerId(2)];

    private Task<bool> RunAsync(BrokerWish wish) => Bench.RunAsync(
        Done(LifecycleOf(wish).RunAsync(TestContext.Current.CancellationToken)));

    private BrokerLifecycle LifecycleOf(BrokerWish wish, LeadershipReporter? reporter = null) => new(
        () => wish,
        Bench.Routes[new BrokerId(2)],
        Bench.WatchOf(new BrokerId(2)),
        reporter ?? new LeadershipReporter(_ => null),
        ControllerTimings.Default,
        Bench.Time,
        NullLogger.Instance);

    private static async Task<bool> Done(Task task)
    {
        await task;
        return true;
    }
}
