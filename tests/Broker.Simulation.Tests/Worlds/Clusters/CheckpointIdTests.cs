using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Budgets;
using Broker.Server.Routing;
using Broker.Simulation.Clients;
using Tiers;
using Xunit;

namespace Broker.Simulation.Tests.Worlds.Clusters;

/// <summary>A job takes a transactional id for each checkpoint, several times as many as the budgets hold.</summary>
[Trait("Tier", "Default")]
public sealed class CheckpointIdTests
{
    private const int Checkpoints = 150;
    private const int IdBytes = 40_000;
    private const int ProducerBytes = 16_000;

    [Fact]
    public void A_job_commits_each_checkpoint_once_through_restarts_and_failovers() => Searches.Run(2, seed =>
    {
        using var world = new RoutedWorld(seed);
        Destination topic = Prepare(world);
        BrokerId[] brokers = [.. world.World.Seats.Select(seat => seat.Id)];

        Task[] subtasks = [.. Enumerable.Range(0, 2).Select(index => Begin(world, topic, index, async sink =>
        {
            await sink.RunAsync($"sink-{index}", Checkpoints);
            Assert.Equal(Enumerable.Range(1, Checkpoints).Select(each => (long)each), await sink.ReadAsync());
        }))];
        var random = new Random(seed);
        for (int round = 0; round < 3 && !subtasks.All(task => task.IsCompleted); round++)
            world.InjectFaults(brokers[round], [.. brokers.Except([brokers[round]])], random);
        Finish(world, subtasks);

        world.Until(() => BudgetsOf(world).All(budgets => budgets.TransactionalIds.Limit == IdBytes
            && !budgets.TransactionalIds.IsNearlyFull && !budgets.Producers.IsNearlyFull));
    });

    [Fact]
    public void Idle_producers_and_open_transactions_outlast_a_job_and_an_evicted_producer_stays_fenced()
    {
        using var world = new RoutedWorld();
        Finish(world, Begin(world, Prepare(world), 0, async sink =>
        {
            List<CheckpointSink.Writer> idle = [];
            foreach (string id in (string[])["sink-0-0", "payments", "payments-7-1", "sink-1-1"])
            {
                idle.Add(await sink.InitAsync(id));
                Assert.Equal(ErrorCode.None, await sink.WriteAsync(idle[^1], 1000));
                Assert.Equal(ErrorCode.None, await sink.CommitAsync(idle[^1]));
            }

            CheckpointSink.Writer open = await sink.InitAsync("sink-1-2");
            Assert.Equal(ErrorCode.None, await sink.WriteAsync(open, 1000));

            await sink.RunAsync("sink-0", Checkpoints);

            Assert.Equal(ErrorCode.InvalidProducerIdMapping, await sink.CommitAsync(idle[0]));
            Assert.NotEqual(idle[0].Producer, (await sink.InitAsync(idle[0].Id)).Producer);
            Assert.Equal(ErrorCode.InvalidProducerIdMapping, await sink.WriteAsync(idle[0], 1000, adds: false));
            Assert.Equal(ErrorCode.None, await sink.CommitAsync(open));
            foreach (CheckpointSink.Writer writer in idle.Skip(1))
            {
                Assert.Equal(ErrorCode.InvalidTxnState, await sink.WriteAsync(writer, 1000, adds: false));
                Assert.Equal(ErrorCode.None, await sink.CommitAsync(writer));
                Assert.Equal(ErrorCode.None, await sink.WriteAsync(writer, 1000, sequence: 1));
                Assert.Equal(ErrorCode.None, await sink.CommitAsync(writer));
            }

            Assert.Equal(8, (await sink.ReadAsync()).Count(number => number == 1000));
        }));
    }

    private static IEnumerable<StateBudgets> BudgetsOf(RoutedWorld world) =>
        world.World.Seats.Select(seat => seat.Node!.Budgets!);

    private static Destination Prepare(RoutedWorld world)
    {
        var request = new IncrementalAlterConfigsRequest();
        var cluster = request.Resources.Add();
        (cluster.ResourceType, cluster.ResourceName) = (4, "");
        foreach ((string name, int bytes) in new[] { ("transactional.ids", IdBytes), ("producers", ProducerBytes) })
        {
            var config = cluster.Configs.Add();
            (config.Name, config.Value) = ($"budget.{name}.bytes", $"{bytes}");
        }

        KafkaClient admin = world.World.Workload.Add("admin");
        Finish(world, admin.Begin(() => admin.TryAskAsync(admin.AnyBroker(), request, 1)));
        world.Until(() => BudgetsOf(world).All(budgets => budgets.Producers.Limit == ProducerBytes));
        return world.Create("output", partitions: 2, isQueue: false, configs: [new("retention.bytes", "-1")]);
    }

    private static Task Begin(RoutedWorld world, Destination topic, int index, Func<CheckpointSink, Task> run)
    {
        KafkaClient client = world.World.Workload.Add($"subtask-{index}");
        return client.Begin(() => run(new CheckpointSink(client, topic.Name, new(topic.Id, index), isV2: index == 1)));
    }

    private static void Finish(RoutedWorld world, params Task[] tasks)
    {
        world.Until(() => tasks.All(task => task.IsCompleted));
        Assert.True(world.World.Findings.First is null, world.World.Findings.First);
    }
}
