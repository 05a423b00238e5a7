using Broker.Model;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Protocol.Admin;
using Broker.Server.Queues.Messaging;
using Broker.Server.Routing;
using Broker.Server.Routing.Operations;
using Broker.Server.Services;
using Xunit;
using static Broker.Simulation.Tests.Worlds.Clusters.RoutedWorld;

namespace Broker.Simulation.Tests.Worlds.Clusters;

[Trait("Tier", "Default")]
public sealed class SoleConsumerTests
{
    private const string SingleActive = "share.single.active.consumer.enable=true";

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_standby_waits_through_a_leader_change_until_the_active_consumer_leaves(bool isPlanned)
    {
        using var world = new QueueWorld(3, SingleActive);
        world.Send("a", "b", "c");
        MessagingClient active = Consume(world, credit: 1), standby = Consume(world);

        world.EndLeader(isPlanned);
        world.Wait(60);
        Assert.Equal((1, 0), (active.Received.Count, standby.Received.Count));

        active.Close();
        world.Wait(2);
        Assert.Equal(["a", "b", "c"], standby.Received.Select(each => each.Value).Order());
    }

    [Fact]
    public void A_consumer_whose_lock_a_crash_ended_stays_active_while_it_works()
    {
        using var world = new QueueWorld(1, SingleActive);
        world.Send("a", "b");
        MessagingClient active = Consume(world, credit: 1), standby = Consume(world);

        world.EndLeader(isPlanned: false);
        world.Wait(60);
        Assert.Empty(standby.Received);

        Assert.False(active.Settle(0, Settlement.Accept));
        world.Wait(2);
        Assert.Equal(["a", "b"], standby.Received.Select(each => each.Value));
    }

    [Fact]
    public void A_consumer_that_stops_polling_is_replaced_only_after_its_locks_have_ended()
    {
        using var world = new QueueWorld(2, SingleActive);
        world.Send("a", "b");
        ICallerSession first = Named(world, "first"), second = Named(world, "second");
        Assert.Single(Values(world.Receive(first, count: 1)));

        world.Wait(20);
        Assert.Empty(Values(world.Receive(second)));
        world.Wait(15);
        FetchResult taken = world.Receive(second);
        Assert.Equal(["a", "b"], Values(taken).Order());

        // Between two requests it stays active, under its name.
        world.Settle(second, Settlement.Accept, Receipts(taken));
        world.Send("c");
        Assert.Empty(Values(world.Receive(first)));
        Assert.Equal(["c"], Values(world.Receive(Named(world, "second"))));
    }

    [Fact]
    public void Many_standbys_on_one_broker_do_not_delay_the_active_consumer()
    {
        using var world = new QueueWorld(1, SingleActive);
        MessagingClient active = Consume(world);
        MessagingClient[] standbys = [.. Enumerable.Range(0, 40).Select(_ => Consume(world, seconds: 0))];
        for (int job = 0; job < 4; job++)
        {
            world.Wait(11);
            world.Send("a");
            world.Wait(0.5);
            Assert.Equal(job + 1, active.Received.Count);
            Assert.True(active.Settle(job, Settlement.Accept));
        }

        Assert.All(standbys, standby => Assert.Empty(standby.Received));
        Assert.Equal(ErrorCode.InvalidRequest, world.Receive(world.Open(), selector: "x = 1").Error?.Code);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void An_idle_exclusive_consumer_keeps_others_out_through_a_leader_change(bool isPlanned)
    {
        using var world = new QueueWorld(3);
        world.Send("a", "b", "c");
        MessagingClient idle = Consume(world, credit: 0);
        Assert.Contains("has other consumers", Refusal(world, isExclusive: true), StringComparison.Ordinal);
        idle.Close();
        MessagingClient exclusive = Consume(world, credit: 0, isExclusive: true);

        world.EndLeader(isPlanned);
        for (int attempt = 0; attempt < 3; attempt++, world.Wait(25))
            Assert.Equal(ErrorCode.GroupMaxSizeReached, world.Receive(world.Open(), seconds: 10).Error?.Code);
        Assert.Contains("client 'test' at 10.0.0.1", Refusal(world, isExclusive: false), StringComparison.Ordinal);

        exclusive.Close();
        Assert.Equal(3, Consume(world).Received.Count);
    }

    [Fact]
    public void A_named_exclusive_worker_that_returns_too_late_is_refused_in_every_partition()
    {
        using var world = new QueueWorld(3);
        Assert.Empty(Values(world.Receive(Named(world, "x", ConsumerTraits.Exclusive))));
        world.Send("a", "b", "c");
        world.Wait(15);
        Assert.Single(Values(world.Receive(world.Open(), count: 1)));

        FetchResult late = world.Receive(Named(world, "x", ConsumerTraits.Exclusive));

        Assert.Equal((ErrorCode.GroupMaxSizeReached, 0), (late.Error?.Code, late.Records.Count));
    }

    [Fact]
    public void An_old_receipt_of_a_named_worker_cannot_settle_the_next_delivery()
    {
        using var world = new QueueWorld(1, SingleActive);
        world.Send("a");
        Receipt[] old = Receipts(world.Receive(Named(world, "x")));
        world.Wait(35);
        ICallerSession session = Named(world, "x");
        Receipt current = Assert.Single(Receipts(world.Receive(session)));

        var errors = world.Brokers.Run(world.Entry, () => session.SettleAsync("jobs", old, Settlement.Reject));

        Assert.Equal(ErrorCode.InvalidRecordState, Assert.Single(errors)?.Code);
        world.Settle(session, Settlement.Accept, current);
    }

    [Fact]
    public void After_an_exclusive_consumer_a_partition_without_a_leader_does_not_stop_the_others()
    {
        using var world = new RoutedWorld();
        CreateQueueRequest request = new("jobs") { Partitions = 3, ReplicationFactor = 1 };
        BrokerId entry = new(1);
        world.Finish(world.Start(entry, QueueOperations.Create, request));
        world.World.RunFor(TimeSpan.FromSeconds(2));
        Destination queue =
            world.Run(entry, async () => await world.Open(entry).ResolveAsync("jobs", AclOperation.Read)).Value!;
        entry = world.LeaderOf(queue, 0);
        world.Run(entry, () => world.Open(entry).ProduceAsync(queue, [Records("a")[0] with { Partition = 0 }]));
        new MessagingClient(world, entry).Consume(new(queue, "jobs") { IsExclusive = true }, credit: 0).Close();
        world.World.RunFor(TimeSpan.FromSeconds(1));

        Assert.NotEqual(entry, world.LeaderOf(queue, 1));
        world.World.Seat(world.LeaderOf(queue, 1)).Kill();

        Assert.True(new MessagingClient(world, entry).Consume(new(queue, "jobs")).Settle(0, Settlement.Accept));
    }

    [Fact]
    public void A_concurrent_consumer_gets_one_job_of_an_ordered_group_at_a_time()
    {
        using var world = new QueueWorld();
        world.Send("a broker-group-id=1", "b broker-group-id=1", "c broker-group-id=2");
        MessagingClient worker = new(world.Brokers, world.Entry);
        worker.Consume(new(world.Queue, "jobs") { IsSequential = false });
        world.Wait(2);
        Assert.Equal("a0 c0", worker.Log);

        Assert.True(worker.Settle(0, Settlement.Accept) && worker.Settle(2, Settlement.Accept));
    }

    [Fact]
    public void Competing_workers_never_hold_jobs_at_the_same_time() => Searches.Run(3, seed =>
    {
        using var world = new QueueWorld(3, SingleActive);
        (RoutedWorld brokers, Random random) = (world.Brokers, new Random(seed));
        (BrokerId one, BrokerId two) = brokers.FollowersOf(world.Queue);
        BrokerId third = brokers.LeaderOf(world.Queue);
        const int Jobs = 120;
        world.Send(Enumerable.Range(0, Jobs).Select(job => $"{job}"));
        HashSet<string> finished = [];
        int holding = 0;

        Task<bool>[] workers = [.. new[] { one, two, one, two }.Select(at => brokers.Start(at, () => WorkAsync(at)))];
        brokers.Until(() => finished.Count > 20 || workers.Any(each => each.IsFaulted));
        brokers.EndLeader(world.Queue, isPlanned: true);
        brokers.Restart(third);
        brokers.Until(() => finished.Count == Jobs || workers.Any(each => each.IsFaulted));
        Array.ForEach(workers, each => brokers.Finish(each));

        // Each request is a consumer of its own, so every receive competes for the whole queue.
        async Task<bool> WorkAsync(BrokerId at)
        {
            while (finished.Count < Jobs)
            {
                using ICallerSession session = brokers.Open(at, LockLifetime.Timed);
                FetchOptions options = new(3, TimeSpan.FromMilliseconds(random.Next(2) * 600));
                FetchResult page = await session.ReceiveAsync(world.Queue, "jobs", options, CancellationToken.None);
                if (page.Records.Count > 0)
                {
                    Assert.Equal(1, ++holding);
                    await brokers.DelayAsync(at, random.Next(1, 100));
                    holding--;
                    await session.SettleAsync("jobs", Receipts(page), Settlement.Accept);
                    finished.UnionWith(Values(page));
                }

                await brokers.DelayAsync(at, random.Next(1, 20));
            }

            return true;
        }
    });

    private static ICallerSession Named(QueueWorld world, string name, ConsumerTraits traits = ConsumerTraits.None)
    {
        ICallerSession session = world.Open(LockLifetime.Timed);
        session.Identify(traits, name);
        return session;
    }

    private static string Refusal(QueueWorld world, bool isExclusive)
    {
        var error = Assert.Throws<AdminException>(() => Consume(world, isExclusive: isExclusive));
        Assert.Equal(ErrorCode.GroupMaxSizeReached, error.Code);
        return error.Message;
    }

    private static MessagingClient Consume(
        QueueWorld world, long credit = 100, bool isExclusive = false, int seconds = 2)
    {
        MessagingClient worker = new(world.Brokers, world.Entry);
        worker.Consume(new(world.Queue, "jobs") { IsExclusive = isExclusive }, credit);
        world.Wait(seconds);
        return worker;
    }
}
