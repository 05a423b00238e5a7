using Broker.Metadata;
using Broker.Model;
using Broker.Protocol.Admin;
using Broker.Server.Queues.Messaging;
using Broker.Server.Routing;
using Broker.Simulation.Tests.Worlds.Clusters;
using Xunit;

namespace Broker.Simulation.Tests.Worlds.Channels;

/// <summary>Which consumer gets the next message.</summary>
[Trait("Tier", "Default")]
public sealed class ConsumerTurnTests : IDisposable
{
    private readonly RoutedWorld _world = new();

    public void Dispose() => _world.Dispose();

    [Theory]
    [InlineData(true, 10, 1)]
    [InlineData(true, 0, -1)]
    [InlineData(false, 10, 0)]
    [InlineData(false, int.MaxValue, int.MinValue)]
    public void A_lower_priority_gets_only_what_a_higher_one_has_no_credit_for(bool isDurable, int higher, int lower)
    {
        ChannelClient spare = new(_world, 0), preferred = new(_world, 1), sender = new(_world, 2);
        spare.Declare("q", isDurable);
        preferred.Do(channel => channel.SetPrefetch(3, isShared: false));
        spare.Consume("q", priority: lower);
        preferred.Consume("q", priority: higher);
        sender.Send("q", "a");
        preferred.Expect("a");
        _world.World.RunFor(TimeSpan.FromSeconds(12));
        sender.Send("q", "b c d e");
        preferred.Expect("a b c");
        spare.Expect("d e");

        preferred.Do(channel => channel.Ack(3, multiple: true));
        preferred.Expect("a b c");
        sender.Send("q", "f");
        preferred.Expect("a b c f");
        preferred.Wait(channel => channel.CancelAsync("q"));
        sender.Send("q", "g");
        spare.Expect("d e g");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_busy_consumer_with_a_higher_priority_does_not_keep_a_backlog_from_the_others(bool isDurable)
    {
        ChannelClient spare = new(_world, 0), preferred = new(_world, 1);
        ChannelClient[] workers = [preferred, spare];
        spare.Declare("q", isDurable);
        spare.Send("q", string.Join(' ', Enumerable.Range(0, 50)));
        Array.ForEach(workers, each => each.Do(channel => channel.SetPrefetch(1, isShared: false)));
        preferred.Consume("q", priority: 1);
        spare.Consume("q");
        for (ulong job = 1; job <= 10; job++)
        {
            foreach (ChannelClient worker in workers)
            {
                _world.World.RunFor(TimeSpan.FromMilliseconds(100));
                Assert.Equal((int)job, worker.Received.Count);
                worker.Do(channel => channel.Ack(job, multiple: false));
            }
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_higher_priority_becomes_the_single_active_consumer_once_the_other_has_finished(bool isDurable)
    {
        ChannelClient first = new(_world, 0), preferred = new(_world, 1);
        first.Declare("q", isDurable, ("x-single-active-consumer", true));
        first.Consume("q");
        first.Send("q", "a");
        first.Expect("a");
        preferred.Consume("q", priority: 1);
        first.Send("q", "b");
        _world.World.RunFor(TimeSpan.FromSeconds(2));
        preferred.Expect("");

        first.Do(channel => channel.Ack(1, multiple: false));
        preferred.Expect("b");
        preferred.Close();
        first.Expect("a b*");
    }

    [Theory]
    [InlineData(1)]
    [InlineData(5)]
    public void Busy_queues_take_turns_at_a_shared_prefetch(int prefetch)
    {
        ChannelClient client = new(_world, 0), remote = new(_world, 1);
        client.Declare("near", isDurable: false);
        remote.Declare("far", isDurable: false);
        client.Declare("durable", isDurable: true);
        client.Declare("idle", isDurable: true);
        client.Do(channel => channel.SetPrefetch(prefetch, isShared: true));
        foreach (string queue in (string[])["near", "far", "durable"])
            client.Send(queue, string.Join(' ', Enumerable.Repeat(queue, 40)));
        Array.ForEach(["near", "far", "durable", "idle"], queue => client.Consume(queue));
        Work(0, 60);
        Assert.All((string[])["near", "far", "durable"], queue =>
            Assert.InRange(client.Received.Take(60).Count(each => ChannelClient.Show(each) == queue), 17, 25));

        // An idle queue joins as soon as it has a message, and the others drain.
        client.Send("idle", "late");
        Work(60, 121);
        Assert.Contains("late", client.Received[60..(68 + (2 * prefetch))].Select(ChannelClient.Show));
        client.Close();

        void Work(int done, int goal)
        {
            for (; done < goal; done++)
            {
                _world.Until(() => client.Received.Count > done);
                _world.World.RunFor(TimeSpan.FromMilliseconds(20));
                Assert.InRange(client.Received.Count - done, 1, prefetch);
                client.Do(channel => channel.Ack((ulong)done + 1, multiple: false));
            }
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_standby_does_not_wait_for_an_active_consumer_that_ended_with_the_leader(bool isOnLeader)
    {
        Destination queue = _world.Create("q");
        Dictionary<string, string?> configs = new() { [ShareConfigTable.SingleActiveConsumer] = "true" };
        _world.Finish(_world.Start(_world.LeaderOf(queue), QueueOperations.Configure, new("q", configs)));
        (BrokerId follower, BrokerId other) = _world.FollowersOf(queue);
        ChannelClient active = new(_world, isOnLeader ? _world.LeaderOf(queue) : other);
        ChannelClient standby = new(_world, follower);
        active.Consume("q");
        standby.Send("q", "a b");
        active.Expect("a b");
        standby.Consume("q");
        active.Do(channel => channel.Ack(1, multiple: false));
        standby.Expect("");

        _world.World.Seat(_world.LeaderOf(queue)).Kill();
        if (!isOnLeader)
            _ = active.Start(() => active.Channel.CloseAsync(ConsumerEnd.Lost));
        standby.Send("q", "c");

        // This is simulated time, and well below the lock duration.
        _world.World.RunFor(TimeSpan.FromSeconds(5));
        Assert.Equal(["b*", "c"], standby.Received.Select(ChannelClient.Show));
    }
}
