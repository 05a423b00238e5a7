using Broker.Protocol.Admin;
using Broker.Simulation.Tests.Worlds.Clusters;
using Xunit;

namespace Broker.Simulation.Tests.Worlds.Channels;

[Trait("Tier", "Default")]
public sealed class DeadLetterExchangeTests
{
    [Theory]
    [InlineData("at-least-once", "a b")]
    [InlineData("at-most-once", "b")]
    public void Only_an_at_least_once_queue_keeps_a_dead_letter_until_a_queue_is_bound(string strategy, string expected)
    {
        using var world = new RoutedWorld();
        ChannelClient client = new(world, 0);
        client.Declare("dead", isDurable: true);
        client.Declare(
            "q", true, ("x-queue-type", "quorum"), ("x-overflow", "reject-publish"), ("x-message-ttl", 10),
            ("x-dead-letter-exchange", "amq.fanout"), ("x-dead-letter-strategy", strategy));
        client.Send("q", "a");
        world.World.RunFor(TimeSpan.FromSeconds(5));

        client.BindFanout("dead");
        client.Send("q", "b");
        world.World.RunFor(TimeSpan.FromSeconds(5));

        Assert.Equal(expected, client.Drain("dead"));
    }

    [Theory]
    [InlineData("x-message-ttl", 10)]
    [InlineData("x-delivery-limit", 0)]
    public void A_job_that_would_return_in_a_cycle_waits_for_another_queue(string rule, int limit)
    {
        using var world = new RoutedWorld();
        ChannelClient client = OpenRetryLoop(world, (rule, limit));
        if (rule == "x-delivery-limit")
        {
            Assert.NotNull(client.Get("work"));
            client.Do(channel => channel.Recover());
        }

        world.World.RunFor(TimeSpan.FromSeconds(10));
        Assert.True(client.Warns("dead_letters_blocked"));

        client.Declare("parked", isDurable: true);
        client.BindFanout("parked");
        client.Consume("parked");
        client.Expect("job");
    }

    [Fact]
    public void A_loop_through_an_exchange_and_a_dead_letter_topic_ends_and_keeps_its_job()
    {
        using var world = new RoutedWorld();
        ChannelClient client = new(world, 0);
        client.Declare("b", isDurable: true, ("x-message-ttl", 10));
        client.Declare("a", isDurable: true, ("x-message-ttl", 10), ("x-dead-letter-exchange", "amq.fanout"));
        client.BindFanout("b");
        SetTopic("a");

        client.Send("a", "job");
        world.World.RunFor(TimeSpan.FromSeconds(60));

        Assert.True(client.Warns("dead_letters_blocked"));
        client.Declare("parked", isDurable: true);
        client.SetPolicy("^b$", "'dead-letter-exchange': '', 'dead-letter-routing-key': 'parked'");
        SetTopic("");
        client.Consume("parked");
        client.Expect("job");

        void SetTopic(string topic) => world.Finish(world.Start(client.Id, QueueOperations.Configure, new(
            "b", new Dictionary<string, string?> { ["errors.deadletterqueue.topic.name"] = topic })));
    }

    [Fact]
    public void A_retry_waits_for_its_queue_if_that_was_deleted_as_empty()
    {
        using var world = new RoutedWorld();
        ChannelClient client = OpenRetryLoop(world, ("x-delivery-limit", 5));
        Assert.NotNull(client.Get("work"));
        client.Do(channel => channel.Nack(1, multiple: false, requeue: false));

        Assert.Equal(0, client.Run(() => client.Connection.DeleteQueueAsync("work", false, ifEmpty: true)));
        world.World.RunFor(TimeSpan.FromSeconds(10));

        client.Declare("work", isDurable: true);
        client.BindFanout("work");
        client.Consume("work");
        client.Expect("job");
    }

    [Fact]
    public void A_purge_removes_a_retry_that_has_no_route()
    {
        using var world = new RoutedWorld();
        ChannelClient client = OpenRetryLoop(world, ("x-delivery-limit", 5));
        Assert.NotNull(client.Get("work"));
        client.Do(channel => channel.Nack(1, multiple: false, requeue: false));
        client.Run(() => client.Connection.DeleteQueueAsync("work", false, ifEmpty: true));
        world.Until(() => client.Warns("dead_letters_blocked"));

        Assert.Equal(1, client.Run(() => client.Connection.PurgeAsync("later")));

        world.Until(() => !client.Warns("dead_letters_blocked"));
        Assert.Equal(0, client.Run(() => client.Connection.DeleteQueueAsync("later", false, ifEmpty: true)));
    }

    [Theory]
    [InlineData("at-least-once", false)]
    [InlineData("at-most-once", true)]
    public void A_purge_keeps_the_letters_for_a_full_target_and_of_an_at_least_once_queue(string strategy, bool binds)
    {
        using var world = new RoutedWorld();
        ChannelClient client = new(world, 0);
        client.Declare("dead", true, ("x-max-length", 1), ("x-overflow", "reject-publish"));
        client.Declare(
            "q", true, ("x-queue-type", "quorum"), ("x-overflow", "reject-publish"), ("x-message-ttl", 10),
            ("x-dead-letter-exchange", "amq.fanout"), ("x-dead-letter-strategy", strategy));
        client.Send("dead", "first");
        if (binds)
            client.BindFanout("dead");
        client.Send("q", "job");
        world.Until(() => client.Warns("dead_letters_blocked"));

        Assert.Equal(0, client.Run(() => client.Connection.PurgeAsync("q")));

        client.BindFanout("dead");
        client.Consume("dead", noAck: true);
        client.Expect("first job");
    }

    [Theory]
    [InlineData("x-message-ttl", 10)]
    [InlineData("x-max-length", 0)]
    public void A_limit_still_discards_a_message_that_only_returns_to_its_own_queue(string rule, int limit)
    {
        using var world = new RoutedWorld();
        ChannelClient client = new(world, 0);
        client.Declare("q", isDurable: true, (rule, limit), ("x-dead-letter-exchange", ""));

        client.Send("q", "a");
        world.World.RunFor(TimeSpan.FromSeconds(10));

        Assert.Equal(0, client.Run(() => client.Connection.DeleteQueueAsync("q", false, ifEmpty: true)));
    }

    /// <summary>"work" has one job, and dead-letters to "later", which returns it after two seconds.</summary>
    private static ChannelClient OpenRetryLoop(RoutedWorld world, (string, object) rule)
    {
        ChannelClient client = new(world, 0);
        client.Declare("later", isDurable: true, ("x-message-ttl", 2000), ("x-dead-letter-exchange", "amq.fanout"));
        client.Declare(
            "work", isDurable: true, ("x-queue-type", "quorum"), rule, ("x-dead-letter-exchange", ""),
            ("x-dead-letter-routing-key", "later"));
        client.BindFanout("work");
        client.Send("work", "job");
        return client;
    }
}
