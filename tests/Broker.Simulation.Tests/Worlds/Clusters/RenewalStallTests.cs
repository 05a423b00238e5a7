using Broker.Protocol;
using Broker.Protocol.Admin;
using Broker.Server.Queues.Messaging;
using Broker.Server.Routing;
using Xunit;
using static Broker.Simulation.Tests.Worlds.Clusters.RoutedWorld;

namespace Broker.Simulation.Tests.Worlds.Clusters;

/// <summary>Workers with timed locks that hang, and keep renewing.</summary>
[Trait("Tier", "Default")]
public sealed class RenewalStallTests
{
    [Fact]
    public void Health_warns_of_a_hung_worker_and_a_release_takes_only_its_jobs_once()
    {
        using var world = new QueueWorld();
        world.Send("a", "b", "c", "d");
        (ICallerSession hung, ICallerSession slow) = (world.Open(LockLifetime.Timed), world.Open(LockLifetime.Timed));
        Receipt[] stuck = Receipts(world.Receive(hung, count: 2)), moving = Receipts(world.Receive(slow, count: 2));
        Renew(600);
        world.Settle(slow, Settlement.Accept, moving[0]);
        moving = moving[1..];
        Assert.False(world.Warns(StalledConsumers.Condition));

        Renew(40);
        Assert.True(world.Warns(StalledConsumers.Condition));
        Assert.Equal([new(1, 2), new(0, 0)], (ReleaseJobsResponse[])[Release(world), Release(world)]);

        Assert.False(world.Warns(StalledConsumers.Condition));
        Assert.Equal("a b", world.Drain(seconds: 3));
        world.Settle(slow, Settlement.Accept, moving);

        void Renew(int seconds)
        {
            for (int left = seconds; left > 0; left -= 20)
            {
                world.Wait(20);
                world.Settle(hung, Settlement.Renew, stuck);
                world.Settle(slow, Settlement.Renew, moving);
            }
        }
    }

    [Fact]
    public void The_consumer_timeout_lets_a_standby_replace_a_hung_active_consumer()
    {
        using var world =
            new QueueWorld(1, "share.consumer.timeout.ms=30000", "share.single.active.consumer.enable=true");
        world.Send("a", "b");
        ICallerSession hung = world.Open(LockLifetime.Timed);
        Receipt[] stuck = Receipts(world.Receive(hung, count: 1));
        for (int renewal = 0; renewal < 2; renewal++)
        {
            world.Wait(20);
            world.Settle(hung, Settlement.Renew, stuck);
            Assert.Equal("", world.Drain());
        }

        world.Wait(20);
        var refusal = world.Brokers.Run(world.Entry, () => hung.SettleAsync("jobs", stuck, Settlement.Renew))[0]!;

        Assert.Equal(ErrorCode.InvalidRecordState, refusal.Code);
        Assert.Contains("share.consumer.timeout.ms", refusal.Message, StringComparison.Ordinal);
        world.Wait(2);
        Assert.Equal("a b", world.Drain());
    }

    [Fact]
    public void A_worker_that_works_through_a_batch_does_not_time_out()
    {
        using var world = new QueueWorld(1, "share.consumer.timeout.ms=8000");
        world.Send(Enumerable.Range(0, 25).Select(job => $"{job}"));
        ICallerSession worker = world.Open(LockLifetime.Timed);
        Receipt[] batch = Receipts(world.Receive(worker));
        Assert.Equal(25, batch.Length);

        for (int job = 0; job < batch.Length; job++)
        {
            world.Wait(1);
            if (job % 10 == 9)
                world.Settle(worker, Settlement.Renew, batch[job..]);
            world.Settle(worker, Settlement.Accept, batch[job]);
        }
    }

    [Fact]
    public void A_repeated_release_does_not_count_a_connected_consumer_again()
    {
        using var world = new QueueWorld();
        world.Send("a");
        new MessagingClient(world.Brokers, world.Entry).Consume(new(world.Queue, "jobs"));
        world.Wait(70);

        Assert.Equal([new(1, 1), new(0, 0)], (ReleaseJobsResponse[])[Release(world), Release(world)]);
    }

    private static ReleaseJobsResponse Release(QueueWorld world) =>
        world.Brokers.Finish(world.Brokers.Start(world.Entry, QueueOperations.Release, new("jobs", 60_000)));
}
