using Broker.Metadata.Fields;
using Broker.Simulation.Tests.Worlds.Clusters;
using Xunit;

namespace Broker.Simulation.Tests.Worlds.Channels;

[Trait("Tier", "Default")]
public sealed class QueueArgumentTests : IDisposable
{
    private readonly RoutedWorld _world = new();
    private readonly ChannelClient _owner;
    private readonly ChannelClient _client;

    public QueueArgumentTests() => (_owner, _client) = (new(_world, 0), new(_world, 1));

    public void Dispose() => _world.Dispose();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Priorities_are_capped_and_a_missing_one_is_the_lowest(bool isDurable)
    {
        _owner.Declare("q", isDurable, ("x-max-priority", 10));
        foreach (byte? priority in new byte?[] { 0, null, 1, 9, 10, 200 })
            _client.Send("q", $"p{priority}", new() { Priority = priority });
        Assert.Equal("p10 p200 p9 p1 p0 p", _client.Drain("q"));
    }

    [Fact]
    public void A_quorum_queue_has_32_priorities_without_an_argument_and_a_missing_one_is_4()
    {
        _owner.Declare("q", true, ("x-queue-type", "quorum"));
        foreach (byte? priority in new byte?[] { 3, null, 4, 5, 9, 10, 30, 31, 200 })
            _client.Send("q", $"p{priority}", new() { Priority = priority });
        Assert.Equal("p31 p200 p30 p10 p9 p5 p p4 p3", _client.Drain("q"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void All_priorities_up_to_255_are_distinct(bool isDurable)
    {
        _owner.Declare("q", isDurable, ("x-max-priority", 255));
        byte[] priorities = [.. Enumerable.Range(0, 600).Select(each => (byte)(each * 37 % 256))];
        Array.ForEach(priorities, priority => _client.Send("q", $"{priority}", new() { Priority = priority }));
        Assert.Equal((600, 0), _client.Count("q"));
        _client.Consume("q", noAck: true);
        _client.Expect(string.Join(' ', priorities.OrderDescending()));
    }

    [Theory]
    [InlineData("x-max-length", true, "c5 d1")]
    [InlineData("x-max-length", false, "a1 d1")]
    [InlineData("x-max-length-bytes", false, "a1 d1")]
    public void A_full_transient_queue_drops_its_highest_priority_as_RabbitMQ_does(
        string limit, bool isDurable, string kept)
    {
        _owner.Declare("q", isDurable, ("x-max-priority", 9), (limit, limit == "x-max-length" ? 2 : 4));
        foreach (string body in "a1 b9 c5 d1".Split(' '))
            _client.Send("q", body, new() { Priority = (byte)(body[1] - '0') });
        Assert.Equal(kept, _client.Drain("q"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Messages_that_finished_after_a_held_one_do_not_count_against_a_byte_limit(bool isDurable)
    {
        _owner.Declare("q", isDurable, ("x-max-length-bytes", 5));
        _client.Send("q", "held");
        Assert.NotNull(_client.Get("q"));
        foreach (string words in (string[])["aa bb", "cc dd", "ee ff"])
        {
            _client.Send("q", words);
            Assert.Equal(words, _client.Drain("q"));
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_long_TTL_expires_in_a_queue_that_no_client_touches(bool isDurable)
    {
        _owner.Declare("dead", isDurable);
        _owner.Declare("wait", isDurable, [("x-message-ttl", 70_000), .. DeadLettersTo("dead")]);
        _client.Consume("dead");
        _client.Send("wait", "a");
        _world.World.RunFor(TimeSpan.FromSeconds(69));
        Assert.Empty(_client.Received);
        _world.World.RunFor(TimeSpan.FromSeconds(2));
        Assert.Single(_client.Received);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_queue_sends_its_overflow_before_it_ends(bool endsWithConnection)
    {
        _client.Declare("dead", isDurable: true);
        _client.Consume("dead");
        var arguments = FieldTable.Of(
        [
            ("x-max-length", FieldValue.Of(1)), ("x-dead-letter-exchange", FieldValue.Of("")),
            ("x-dead-letter-routing-key", FieldValue.Of("dead")),
        ]);
        _owner.Run(() => _owner.Connection.DeclareQueueAsync(
            new("q", false, IsExclusive: endsWithConnection, IsAutoDelete: true, Arguments: arguments)));
        _owner.Do(channel => channel.SelectConfirms());
        _owner.Send("q", "a b c");
        _world.Until(() => _owner.Confirmed.Count == 3);
        if (endsWithConnection)
            _owner.Wait(_ => _owner.Connection.Topology.CloseAsync());
        else
            _client.Run(() => _client.Connection.DeleteQueueAsync("q", false, false));
        _world.World.RunFor(TimeSpan.FromSeconds(5));
        Assert.Null(_client.Find("q"));
        _client.Expect("a b");
    }

    [Fact]
    public void A_declared_queue_has_no_backlog_limit_of_its_own()
    {
        _owner.Declare("q", isDurable: true);
        Assert.Equal(-1, _owner.Host.Cluster.Image.FindTopic("q")!.Settings.MaxBacklogBytes);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Length_limits_count_ready_messages_and_their_bodies(bool isDurable)
    {
        _owner.Declare("dead", isDurable);
        _client.Do(channel => channel.SelectConfirms());
        foreach ((string limit, int value) in new[] { ("x-max-length", 2), ("x-max-length-bytes", 5) })
        {
            Check("drop-head", "ccc dd", "aa bb", nacks: 0);
            Check("reject-publish", "aa bb", "", nacks: 2);
            Check("reject-publish-dlx", "aa bb", "ccc dd", nacks: 2);

            void Check(string overflow, string kept, string dead, int nacks)
            {
                string queue = $"{limit}-{overflow}";
                _owner.Declare(queue, isDurable, [(limit, value), ("x-overflow", overflow), .. DeadLettersTo("dead")]);
                _client.Send(queue, "held");
                Assert.NotNull(_client.Get(queue));
                _client.Send(queue, "aa bb ccc dd");
                Assert.Equal(kept, _client.Drain(queue));
                Assert.Equal(nacks, _client.Confirmed.Values.TakeLast(4).Count(isAccepted => !isAccepted));
                _world.World.RunFor(TimeSpan.FromSeconds(1));
                Assert.Equal(dead, _client.Drain("dead"));
            }
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_length_limit_drops_nothing_that_a_waiting_consumer_can_take(bool isDurable)
    {
        _owner.Declare("q", isDurable, ("x-max-length", 1));
        _client.Consume("q");
        _client.Expect("");
        string burst = string.Join(' ', Enumerable.Range(0, 3000));
        _client.Send("q", burst);
        _client.Expect(burst);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_zero_TTL_delivers_only_to_a_consumer_and_expiry_is_no_warning(bool isDurable)
    {
        _owner.Declare("q", isDurable, ("x-message-ttl", 0));
        _owner.Declare("p", isDurable);
        _client.Send("q", "lost");
        _client.Send("p", "lost", new() { Expiration = "0" });
        _client.Send("p", "late", new() { Expiration = "100" });
        _client.Send("p", "kept", new() { Expiration = "60000" });
        Assert.Null(_client.Get("q"));
        _client.Expect("");
        _client.Consume("q");
        _client.Send("q", "a");
        _client.Expect("a");
        Assert.Equal((1, 0), _client.Count("p"));
        Assert.Equal("kept", _client.Drain("p"));
        Assert.False(_client.Warns("queue_discards"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_message_retries_through_a_delay_queue_any_number_of_times(bool isDurable)
    {
        _owner.Declare("work", isDurable, DeadLettersTo("wait"));
        _owner.Declare("wait", isDurable, [("x-message-ttl", 50), .. DeadLettersTo("work")]);
        _client.Consume("work");
        _client.Send("work", "a", new() { Expiration = "60000", MessageId = "m" });
        for (ulong tag = 1; tag <= 20; tag++)
        {
            _world.Until(() => _client.Received.Count == (int)tag);
            _client.Do(channel => channel.Nack(tag, multiple: false, requeue: false));
        }

        _world.Until(() => _client.Received.Count == 21);
        var properties = ChannelClient.PropertiesOf(_client.Received[^1]);
        FieldTable headers = properties.Headers!.Value;
        Assert.Equal(("m", null, 7), (properties.MessageId, properties.Expiration, headers.Fields.Count()));
        Assert.Equal("work wait", $"{headers["x-first-death-queue"]} {headers["x-last-death-queue"]}");
        Assert.Equal(
            ["wait expired 20 ", "work rejected 20 60000"],
            headers["x-death"].Items.Select(each => each.AsTable!.Value)
                .Select(each => $"{each["queue"]} {each["reason"]} {each["count"]} {each["original-expiration"]}"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_cycle_without_a_rejection_ends_and_a_full_target_duplicates_nothing(bool isDurable)
    {
        _owner.Declare("loop", isDurable, ("x-message-ttl", 10), ("x-dead-letter-exchange", "amq.fanout"));
        _owner.Declare("full", isDurable, ("x-max-length", 1), ("x-overflow", "reject-publish"));
        _owner.Declare("free", isDurable);
        Array.ForEach(["loop", "full", "free"], queue => _owner.BindFanout(queue));
        _client.Send("full", "first");
        Assert.Equal((1, 0), _client.Count("full"));
        _client.Send("loop", "a");
        _world.World.RunFor(TimeSpan.FromSeconds(5));
        var resources =
            from seat in _world.World.Seats
            from condition in seat.Node!.Host!.Health.Current(seat.Node.Host.Cluster.Image)
            where condition.Kind == "dead_letters_blocked"
            from resource in condition.Resources!
            select (resource.Type, resource.Name);
        Assert.Equal([("queue", "loop")], resources);

        _client.Consume("full");
        _client.Expect("first a");
        Assert.Equal(("a", ""), (_client.Drain("free"), _client.Drain("loop")));
        Assert.False(_client.Warns("dead_letters_blocked"));
    }

    [Fact]
    public void Only_a_quorum_queue_limits_deliveries()
    {
        _owner.Declare("dead", isDurable: true);
        _owner.Declare("q", true, [("x-queue-type", "quorum"), ("x-delivery-limit", 2), .. DeadLettersTo("dead")]);
        _client.Send("q", "a");
        Assert.Equal(3, Requeue("q"));
        _client.Expect("");
        Assert.Equal(120, Requeue("dead"));
        FieldTable headers = ChannelClient.PropertiesOf(_client.Get("dead")!).Headers!.Value;
        Assert.Equal("delivery_limit", headers["x-first-death-reason"].AsText);

        int Requeue(string queue)
        {
            int deliveries = 0;
            for (; deliveries < 120 && _client.Get(queue) is not null; deliveries++)
                _client.Do(channel => channel.Recover());
            return deliveries;
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Gets_keep_a_queue_from_expiring(bool isDurable)
    {
        _owner.Declare("q", isDurable, ("x-expires", 2000));
        for (int i = 0; i < 4; i++)
        {
            _world.World.RunFor(TimeSpan.FromSeconds(1));
            Assert.Null(_client.Get("q"));
        }

        _world.Until(() => _client.Find("q") is null);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Rejected_messages_outlive_the_deletion_of_their_queue(bool isDurable)
    {
        _owner.Declare("dead", isDurable: true);
        _owner.Declare("q", isDurable, DeadLettersTo("dead"));
        _client.Send("q", string.Join(' ', Enumerable.Repeat(new string('x', 200_000), 10)));
        _client.Consume("q");
        _world.Until(() => _client.Received.Count == 10);
        _client.Do(channel => channel.Nack(0, multiple: true, requeue: false));
        _client.Run(() => _client.Connection.DeleteQueueAsync("q", ifUnused: false, ifEmpty: false));
        Assert.Equal((10, 0), _client.Count("dead"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Unbinding_a_target_that_refuses_dead_letters_frees_the_later_ones(bool isDurable)
    {
        _owner.Declare("q", isDurable, ("x-message-ttl", 10), ("x-dead-letter-exchange", "amq.fanout"));
        _owner.Declare("full", isDurable: false, ("x-max-length", 0), ("x-overflow", "reject-publish"));
        _owner.Declare("free", isDurable: false);
        Array.ForEach(["full", "free"], queue => _owner.BindFanout(queue));
        _client.Consume("free");
        _client.Send("q", "a");
        _client.Expect("a");
        _client.Send("q", "b");
        _world.Run(_owner.Id, () => _owner.Connection.Topology.UnbindAsync("amq.fanout", default, "full", "", default));
        _client.Expect("a b");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_consumer_timeout_closes_the_channel(bool isDurable)
    {
        _owner.Declare("q", isDurable, ("x-consumer-timeout", 2000));
        _client.Send("q", "a");
        _client.Consume("q");
        _world.Until(() => _client.Events.Contains("failed PreconditionFailed"));
        _client.Close();
    }

    private static (string, object)[] DeadLettersTo(string queue) =>
        [("x-dead-letter-exchange", ""), ("x-dead-letter-routing-key", queue)];
}
