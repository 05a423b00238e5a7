using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Admin;
using Broker.Protocol.Admin.Health;
using Broker.Server.Queues.Messaging;
using Broker.Server.Routing;
using Broker.Server.Services;
using Xunit;

namespace Broker.Simulation.Tests.Worlds.Clusters;

[Trait("Tier", "Default")]
public sealed class MessagingTests
{
    private static readonly TimeSpan Pace = TimeSpan.FromMilliseconds(20);

    [Fact]
    public void Through_leader_changes_each_confirmed_job_has_exactly_one_result() => Searches.Run(2, seed =>
    {
        using var world = new RoutedWorld(seed);
        (Destination queue, Destination results) = (world.Create("jobs", 2), world.Create("results", isQueue: false));
        (BrokerId entry, BrokerId other) = world.FollowersOf(queue);
        MessagingClient sender = new(world, entry, queue);
        MessagingClient[] workers = [new(world, entry, results), new(world, entry, results)];
        sender.Consume(new(results, Group: null) { AutoAccepts = true });
        (int sent, bool sends, bool works) = (0, true, true);
        Task[] working = Array.ConvertAll(
            workers, each => each.Consume(new(queue, "jobs")).Start(() => WorkAsync(each, () => works)));
        Task sending = sender.Start(async () =>
        {
            for (; sends; await sender.Context.DelayAsync(Pace, CancellationToken.None))
            {
                Publication job = sender.Message($"{sent}");
                sender.Publisher.Publish(job with { Record = job.Record with { Partition = sent++ % 2 } });
            }
        });

        BrokerId leader = world.LeaderOf(queue);
        world.Until(() => sender.Received.Count > 10);
        world.EndLeader(queue, isPlanned: seed % 2 == 0);
        world.Restart(leader);
        world.InjectFaults(entry, [other, leader], new Random(seed));
        sends = false;
        sender.Finish(sending);
        world.Until(() => sender.Published.Count == sent && sender.Received.Count >= sent);
        world.World.RunFor(TimeSpan.FromSeconds(10));
        works = false;
        Array.ForEach(working, sender.Finish);
        Array.ForEach([sender, .. workers], each => each.Close());

        string[] stored = [.. world.ReadAll(other, results).Select(RoutedWorld.ValueOf)];
        Assert.All(sender.Published, result => Assert.Null(result.Error));
        Assert.Equal(Enumerable.Range(0, sent).Select(job => $"{job}").Order(), stored.Order());
        Assert.Equal(stored, sender.Received.Select(each => each.Value));
    });

    [Fact]
    public void A_consumer_claims_its_unsettled_messages_after_a_leadership_transfer()
    {
        using var world = new QueueWorld();
        world.Send("a", "b", "c");
        MessagingClient worker = Consume(world, credit: 3);
        Assert.True(worker.Settle(0, Settlement.Accept));

        world.EndLeader(isPlanned: true);
        Assert.Equal("", world.Drain(seconds: 10));

        Assert.True(worker.Settle(1, Settlement.Accept));
        worker.Close();
        Assert.Equal("c0", Consume(world).Log);
    }

    [Fact]
    public void After_a_crash_only_the_new_delivery_has_the_lock()
    {
        using var world = new QueueWorld();
        world.Send("a", "b");
        MessagingClient worker = Consume(world);

        world.EndLeader(isPlanned: false);
        world.Wait(10);
        Assert.False(worker.Settle(0, Settlement.Reject));
        worker.Run(async () =>
        {
            var transaction = new LocalTransaction(worker.Context, worker.Publisher.Session);
            worker.Consumer.Settle(worker.Received[1].Delivery, Settlement.Accept, transaction: transaction);
            Assert.Equal(ErrorCode.InvalidRecordState, (await transaction.CommitAsync())?.Code);
        });

        Assert.True(worker.Settle(2, Settlement.Accept));
        worker.Close();
        Assert.Equal(("a0 b0 a1 b1", "b"), (worker.Log, world.Drain()));
    }

    [Fact]
    public void Only_a_lost_consumer_uses_up_a_delivery()
    {
        using var world = new QueueWorld();
        world.Send("a");
        List<string> seen = [];
        foreach (ConsumerEnd end in (ConsumerEnd[])
            [ConsumerEnd.Cancelled, ConsumerEnd.Interrupted, ConsumerEnd.Lost, ConsumerEnd.Lost, ConsumerEnd.Cancelled])
        {
            MessagingClient worker = Consume(world);
            seen.Add(worker.Log);
            worker.Close(end);
        }

        // The interruption marks it as a repeat, and the first loss then makes that count.
        Assert.Equal(["a0", "a0", "a1", "a1", "a2"], seen);
    }

    [Fact]
    public void Suspects_of_all_partitions_are_delivered_one_at_a_time()
    {
        using var world = new QueueWorld(3, "share.delivery.count.limit=2");
        world.Send("a", "b", "c");
        Consume(world).Close(ConsumerEnd.Lost);

        MessagingClient worker = Consume(world);
        for (int next = 0; next < 3; next++)
        {
            world.Wait(3);
            Assert.Equal(next + 1, worker.Received.Count);
            Assert.True(worker.Settle(next, Settlement.Accept));
        }
    }

    [Fact]
    public void A_browser_continues_with_the_next_leader_and_takes_nothing()
    {
        using var world = new QueueWorld();
        world.Send("a");
        MessagingClient browser = new(world.Brokers, world.Entry);
        Assert.True(browser.Consume(new(world.Queue, "jobs") { Browses = true }).Settle(0, Settlement.Accept));

        world.EndLeader(isPlanned: false);
        world.Send("b");

        Assert.True(browser.Settle(1, Settlement.Reject));
        Assert.Equal(("a0 b0", "a b"), (browser.Log, world.Drain()));
    }

    [Fact]
    public void An_exclusive_subscription_is_taken_until_its_broker_dies()
    {
        using var world = new RoutedWorld();
        Destination topic = world.Create("news", isQueue: false);
        BrokerId leader = world.LeaderOf(topic), other = world.FollowersOf(topic).Item1;
        (MessagingClient first, MessagingClient second) = (new(world, leader), new(world, other));
        Join(first);
        world.Produce(other, topic, "a");

        Assert.Equal(ErrorCode.NonEmptyGroup, Assert.Throws<AdminException>(() => Join(second)).Code);
        world.EndLeader(topic, isPlanned: false);
        Join(second);

        Assert.True(second.Consume(new(topic, "s")).Settle(0, Settlement.Accept));

        void Join(MessagingClient client) => client.Run(
            () => new Subscription(client.Publisher.Session, client.Context.Consumers, "s", isDurable: true)
                .JoinAsync(topic, new("", null), isShared: false));
    }

    [Fact]
    public void Other_brokers_list_a_consumer_until_it_closes_and_a_pulling_one_for_longer()
    {
        using var world = new QueueWorld();
        MessagingClient worker = Consume(world);
        PullConsumer puller =
            new(world.Open(LockLifetime.Timed), RoutedWorld.Caller, "pull", worker.Context.Consumers, "jobs");
        world.Brokers.Run(world.Entry, () => puller.ReceiveAsync(world.Queue, new(1, default), CancellationToken.None));
        BrokerId other = world.Brokers.LeaderOf(world.Queue);
        ConsumerRegistry registry = world.Brokers.World.Seat(other).Node!.Host!.Consumers;
        Assert.Equal(["pull", "test"], Listed());

        worker.Close();
        world.Wait(40);
        Assert.Equal(["pull"], Listed());
        world.Wait(40);
        Assert.Empty(Listed());

        string[] Listed() =>
            [.. world.Brokers.Run(other, () => registry.FindAsync("jobs")).Select(each => each.Protocol).Order()];
    }

    [Fact]
    public void Health_names_a_stalled_consumer_and_an_operator_releases_only_its_jobs()
    {
        using var world = new QueueWorld();
        RoutedWorld brokers = world.Brokers;
        BrokerId other = brokers.LeaderOf(world.Queue);
        world.Send("a", "b", "c", "d", "e");
        (MessagingClient hung, MessagingClient slow) = (Consume(world, credit: 3), Consume(world, credit: 2));
        world.Wait(580);
        Assert.True(hung.Settle(1, Settlement.Accept) && slow.Settle(0, Settlement.Accept));
        Assert.Empty(Warnings());

        world.Wait(30);
        Assert.Matches("1 consumer.*'jobs' .client 'test' at 10.0.0.1 holds 2,", Assert.Single(Warnings()).Cause);
        Assert.Equal(new(0, 0), brokers.Finish(brokers.Start(other, QueueOperations.Release, new("x", 60_000))));
        Assert.Equal(new(1, 2), brokers.Finish(brokers.Start(other, QueueOperations.Release, new("jobs", 60_000))));
        brokers.Until(() => hung.Stopping.IsCancellationRequested);
        hung.Close();

        Assert.Equal("a1 c1", Consume(world).Log);
        Assert.Empty(Warnings());
        Assert.True(slow.Settle(1, Settlement.Accept));

        IEnumerable<Finding> Warnings() => brokers.Run(other, () => brokers.World.Seat(other).Node!.Host!.Admin
            .RunAsync(RoutedWorld.Caller with { Listener = "client" }, HealthOperations.Check, new()))
            .Warnings.Where(each => each.Condition == StalledConsumers.Condition);
    }

    [Theory]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public void A_committed_rejection_survives_a_crash_of_the_consumer_s_broker(bool isAtomic, bool acceptsOther)
    {
        using var world = new QueueWorld();
        world.Send("a", "b");
        MessagingClient worker = Consume(world);
        worker.Run(async () =>
        {
            LocalTransaction transaction = new(worker.Context, worker.Publisher.Session)
            {
                IncludesRejections = isAtomic,
            };
            worker.Consumer.Settle(worker.Received[0].Delivery, Settlement.Reject, "bad", transaction);
            if (acceptsOther)
                worker.Consumer.Settle(worker.Received[1].Delivery, Settlement.Accept, transaction: transaction);
            Assert.Null(await transaction.CommitAsync());
            Assert.True(worker.Confirmed.GetValueOrDefault(0));
        });

        world.Brokers.World.Seat(world.Entry).Kill();
        world.Brokers.Restart(world.Entry);
        world.Wait(20);

        Assert.Equal(acceptsOther ? "" : "b", world.Drain());
        Assert.Equal("bad", QueueWorld.HeaderOf(Assert.Single(world.DeadLetters()), "broker-dlq-error"));
    }

    [Theory]
    [InlineData(false, null, "a b")]
    [InlineData(true, ErrorCode.InvalidRecordState, "a")]
    public void A_rejection_without_its_lock_fails_only_a_transaction_that_includes_it(
        bool isAtomic, ErrorCode? expected, string jobs)
    {
        using var world = new QueueWorld();
        world.Send("a");
        MessagingClient worker = new(world.Brokers, world.Entry, world.Queue);
        worker.Consume(new(world.Queue, "jobs"), credit: 1);
        world.Brokers.Until(() => worker.Received.Count == 1);
        world.EndLeader(isPlanned: false);
        world.Wait(10);
        worker.Run(async () =>
        {
            LocalTransaction work = new(worker.Context, worker.Publisher.Session) { IncludesRejections = isAtomic };
            work.Publish(worker.Publisher, worker.Message("b"));
            worker.Consumer.Settle(worker.Received[0].Delivery, Settlement.Reject, transaction: work);
            Assert.Equal(expected, (await work.CommitAsync())?.Code);
        });

        world.Wait(5);
        Assert.Equal(jobs, world.Drain());
    }

    [Fact]
    public void A_non_durable_subscription_is_deleted_after_its_last_consumer_s_broker_crashes()
    {
        using var world = new RoutedWorld();
        Destination topic = world.Create("news", isQueue: false);
        (BrokerId crashing, BrokerId running) = world.FollowersOf(topic);
        string[] groups = ["amqp-volatile.crashed", "amqp.durable", "amqp-volatile.live"];
        foreach (string group in groups)
        {
            MessagingClient client = new(world, group == groups[2] ? running : crashing);
            Subscription subscription =
                new(client.Publisher.Session, client.Context.Consumers, group, isDurable: group == groups[1]);
            client.Run(() => subscription.JoinAsync(topic, new("", null), isShared: true));
        }

        world.World.Seat(crashing).Kill();
        world.World.RunFor(TimeSpan.FromMinutes(3));

        Assert.Equal([ErrorCode.GroupIdNotFound, null, null], groups.Select(
            group => world.Run(running, () => world.Open(running).FindSubscriptionAsync(group)).Error?.Code));
    }

    [Fact]
    public void With_a_timeout_only_the_job_that_hangs_its_workers_becomes_a_dead_letter()
    {
        using var world = new QueueWorld(1, "share.consumer.timeout.ms=5000", "share.delivery.count.limit=2");
        world.Send("hangs", "a", "b");
        for (int round = 0; round < 2; round++)
        {
            MessagingClient worker = Consume(world);
            world.Brokers.Until(() => worker.Stopping.IsCancellationRequested);
            worker.Close();
        }

        world.Wait(5);
        Assert.Equal("hangs", RoutedWorld.ValueOf(Assert.Single(world.DeadLetters())));
        Assert.Equal("a b", world.Drain());
    }

    private static MessagingClient Consume(QueueWorld world, long credit = 100)
    {
        MessagingClient worker = new(world.Brokers, world.Entry);
        worker.Consume(new(world.Queue, "jobs"), credit);
        world.Wait(2);
        return worker;
    }

    /// <summary>Commits the jobs that have arrived with a result for each, as a transacted JMS session does.</summary>
    private static async Task WorkAsync(MessagingClient worker, Func<bool> continues)
    {
        for (int next = 0; continues(); await worker.Context.DelayAsync(3 * Pace, CancellationToken.None))
        {
            var transaction = new LocalTransaction(worker.Context, worker.Publisher.Session);
            while (next < worker.Received.Count)
            {
                (string value, Delivery delivery) = worker.Received[next++];
                delivery.NeedsConfirmation = false;
                worker.Consumer.Settle(delivery, Settlement.Accept, transaction: transaction);
                Assert.Null(transaction.Publish(worker.Publisher, worker.Message(value)));
            }

            await transaction.CommitAsync();
        }
    }
}
