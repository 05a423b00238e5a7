using System.Text;
using System.Text.Json.Nodes;
using Broker.Metadata.Exchanges;
using Broker.Protocol.Admin;
using Broker.Server.Exchanges.Messaging;
using Broker.Server.Routing;
using Broker.Server.Routing.Requests;
using Broker.Server.Services;
using Broker.Simulation.Tests.Worlds.Clusters;
using Xunit;

namespace Broker.Simulation.Tests.Worlds.Channels;

[Trait("Tier", "Default")]
public sealed class ExchangeRedriveTests : IDisposable
{
    private const string Work = "it's work";

    private static readonly (string, object)[] DeadLetters =
        [("x-dead-letter-exchange", "amq.fanout"), ("x-dead-letter-routing-key", "dead")];

    private readonly RoutedWorld _world = new();
    private readonly ChannelClient _client;

    public ExchangeRedriveTests() => _client = new(_world, 0);

    public void Dispose() => _world.Dispose();

    [Theory]
    [InlineData(true, true)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(false, false)]
    public void A_redrive_moves_only_its_queues_letters_back(bool isDurable, bool isTargetDurable)
    {
        Park("parked", isTargetDurable);
        _client.Declare(Work, isDurable, DeadLetters);
        _client.Declare("other", true, DeadLetters);
        Reject(Work, "a b");
        Reject("other", "x");
        Reject(Work, "c");

        Assert.Equal((3, 1, true), Redrive(new(Work, DryRun: true)));
        Assert.Equal((1, 0, false), Redrive(new(Work, MaxRecords: 1)));
        Assert.Equal((2, 1, true), Redrive(new(Work)));
        Assert.Equal((0, 1, true), Redrive(new(Work)));

        GetResult first = _client.Get(Work, noAck: true)!;
        Assert.Equal(("a", "", Work), (ChannelClient.Show(first), first.Message.Exchange, first.Message.RoutingKey));
        Assert.Equal(("b c", "x"), (_client.Drain(Work), _client.Drain("parked")));
    }

    [Fact]
    public void With_several_targets_the_caller_chooses_one()
    {
        Park("parked");
        Park("audit log");
        _client.Declare(Work, true, DeadLetters);
        Reject(Work, "a");

        Assert.Contains("'audit log', 'parked'", Assert.Throws<AdminException>(() => Redrive(new(Work))).Message);
        Assert.Equal((1, 0, true), Redrive(new(Work, "audit log")));
        Assert.Equal(["a", "", "a"], new[] { Work, "audit log", "parked" }.Select(_client.Drain));
    }

    [Fact]
    public void Refused_redrives_use_up_no_deliveries_and_lose_nothing()
    {
        _client.Declare("parked", true, ("x-queue-type", "quorum"), ("x-delivery-limit", 1));
        _client.BindFanout("parked");
        _client.Declare(Work, true, [.. DeadLetters, ("x-max-length", 1), ("x-overflow", "reject-publish")]);
        Array.ForEach(["a", "b", "c"], body => Reject(Work, body));

        for (int i = 0; i < 5; i++)
            Assert.Contains("stay in 'parked'", Assert.Throws<AdminException>(() => Redrive(new(Work))).Message);

        Assert.Equal(("a", "b c"), (_client.Drain(Work), _client.Drain("parked")));
    }

    [Fact]
    public void A_letter_that_a_consumer_holds_makes_the_redrive_incomplete()
    {
        Park("parked");
        _client.Declare(Work, true, DeadLetters);
        Reject(Work, "a b");
        _client.Get("parked");

        Assert.Equal((1, 0, false), Redrive(new(Work)));
        Assert.Equal("b", _client.Drain(Work));
    }

    [Fact]
    public void Letters_that_fail_again_wait_for_the_next_redrive()
    {
        Park("parked");
        _client.Declare(Work, true, [.. DeadLetters, ("x-message-ttl", 0)]);
        _client.Send(Work, "a b");
        _world.World.RunFor(TimeSpan.FromSeconds(2));

        Assert.Equal((2, 0, true), Redrive(new(Work)));
        _world.World.RunFor(TimeSpan.FromSeconds(2));
        Assert.Equal("a b", _client.Drain("parked"));
    }

    [Fact]
    public void Letters_in_a_topic_are_redriven_once()
    {
        _world.Create("failures", isQueue: false);
        _client.BindFanout("failures", BindingKind.Topic);
        _client.Declare("work", true, DeadLetters);
        _client.Declare("other", true, DeadLetters);
        Reject("work", "a b");
        Reject("other", "x");

        Assert.Equal((2, 1, true), Redrive(new("work")));
        Assert.Equal((0, 0, true), Redrive(new("work")));
        Assert.Equal("a b", _client.Drain("work"));
    }

    [Fact]
    public void Letters_in_a_topic_do_not_go_to_the_namesake_of_a_transient_queue()
    {
        _world.Create("failures", isQueue: false);
        var namesake = _world.Create("work", isQueue: false);
        _client.BindFanout("failures", BindingKind.Topic);
        _client.Declare("work", false, DeadLetters);
        Reject("work", "a");

        Assert.Contains("transient queue", Assert.Throws<AdminException>(() => Redrive(new("work"))).Message);
        Assert.Empty(_world.ReadAll(_client.Id, namesake));
    }

    [Theory]
    [InlineData(true, "queue:", "After HasMore IsMoved Redriven Skipped Source Until")]
    [InlineData(false, "", "Ends Positions Redriven Run Skipped Topic")]
    public void A_cursor_has_the_format_that_released_brokers_read(bool isQueue, string prefix, string fields)
    {
        _world.Create("failures", isQueue: isQueue);
        _client.BindFanout("failures", isQueue ? BindingKind.Queue : BindingKind.Topic);
        _client.Declare("work", true, DeadLetters);

        string cursor = _world.Finish(_world.Start(_client.Id, QueueOperations.Redrive, new("work"))).Cursor!;

        Assert.StartsWith(prefix + "{", cursor);
        JsonObject state = JsonNode.Parse(cursor[prefix.Length..])!.AsObject();
        Assert.Equal(fields, string.Join(' ', state.Select(each => each.Key).Order(StringComparer.Ordinal)));
    }

    [Theory]
    [InlineData(true, true)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public void A_consumer_groups_letters_go_before_those_of_a_queue_with_its_name(bool isDurable, bool hasExchange)
    {
        Destination orders = _world.Create("orders", isQueue: false);
        Destination letters = _world.Create("billing.dlq", isQueue: false);
        var headers = "group=billing topic=orders partition=0 offset=0 attempts=1".Split(' ')
            .Select(each => each.Split('='))
            .Select(pair => KeyValuePair.Create($"dead-letter.{pair[0]}", (byte[]?)Encoding.UTF8.GetBytes(pair[1])));
        _world.Run(_client.Id, async () =>
        {
            Router router = _client.Host.Flow.Router;
            await new GroupRequests(router.Requests, router.Leaders)
                .CommitAsync(RoutedWorld.Caller, "billing", "orders", [new(0, 0)]);
            return await _world.Open(_client.Id).ProduceAsync(
                letters, [.. RoutedWorld.Records("a", "b").Select(each => each with { Headers = [.. headers] })]);
        });
        Park("parked");
        _client.Declare("billing", isDurable, hasExchange ? DeadLetters : []);
        Reject("billing", "x");

        _world.Finish(_world.Start(_client.Id, QueueOperations.RedriveRecord, new("billing", 0, 1)));
        Assert.Equal((1, 0, true), Redrive(new("billing")));

        Assert.Equal(["b", "a"], _world.ReadAll(_client.Id, orders).Select(RoutedWorld.ValueOf));
        string id = _world.Finish(_world.Start(_client.Id, QueueOperations.DescribeName, new("billing", "/"))).Id;
        Assert.NotEqual("billing", id);
        if (hasExchange)
            Assert.Equal((1, 0, true), Redrive(new("billing", "parked")));
    }

    [Fact]
    public void A_topic_that_a_queues_exchange_fills_is_not_taken_for_that_of_a_group()
    {
        _world.Create("orders", isQueue: false);
        _world.Create("billing.dlq", isQueue: false);
        _client.BindFanout("billing.dlq", BindingKind.Topic);
        _client.Declare("billing", false, DeadLetters);
        Reject("billing", "x");

        Assert.Equal((1, 0, true), Redrive(new("billing", TargetTopic: "orders")));
    }

    [Fact]
    public void The_exact_id_of_a_transient_queue_redrives_its_letters()
    {
        Park("parked");
        _client.Declare("work", false, DeadLetters);
        Reject("work", "a b");

        Assert.Equal((2, 0, true), Redrive(new(ExactIdOf("work"))));
        Assert.Equal("a b", _client.Drain("work"));
    }

    [Fact]
    public void The_exact_id_of_a_transient_queue_does_not_redrive_the_group_with_its_name()
    {
        _client.Declare("work", false);
        Destination namesake = _world.Create("work");
        _world.Create("work.dlq", isQueue: false);
        _world.Produce(_client.Id, namesake, "a");
        _world.Work(_client.Id, namesake, Settlement.Reject);

        var refusal = Assert.Throws<AdminException>(() => Redrive(new(ExactIdOf("work"))));

        Assert.Contains("is transient", refusal.Message);
        Assert.Equal((1, 0, true), Redrive(new("work")));
    }

    [Fact]
    public void A_single_redrive_takes_the_name_with_which_a_queue_was_declared()
    {
        _client.Declare(Work, true, ("x-queue-type", "quorum"));
        string id = _world.Finish(_world.Start(_client.Id, QueueOperations.DescribeName, new(Work))).Id;
        _world.Create("failures", isQueue: false);
        _world.Finish(_world.Start(
            _client.Id, QueueOperations.Configure,
            new(id, new Dictionary<string, string?> { ["errors.deadletterqueue.topic.name"] = "failures" })));
        Reject(Work, "a b");

        _world.Finish(_world.Start(_client.Id, QueueOperations.RedriveRecord, new(Work, 0, 1)));

        Assert.Equal("b", _client.Drain(Work));
    }

    [Theory]
    [InlineData("x-max-length", "drop-head")]
    [InlineData("x-max-length-bytes", "drop-head")]
    [InlineData("x-max-length-bytes", "reject-publish")]
    public void A_redrive_stops_at_a_full_queue(string limit, string overflow)
    {
        Park("parked");
        _client.Declare(Work, true, [.. DeadLetters, (limit, 2), ("x-overflow", overflow)]);
        Array.ForEach(["a", "b", "c"], body => Reject(Work, body));
        _client.Send(Work, "L");
        _world.World.RunFor(TimeSpan.FromSeconds(1));

        Assert.Contains("took 1 more", Assert.Throws<AdminException>(() => Redrive(new(Work))).Message);
        _world.World.RunFor(TimeSpan.FromSeconds(3));
        Assert.Equal(("L a", "b c"), (_client.Drain(Work), _client.Drain("parked")));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_redrive_from_a_topic_does_not_overflow_its_target(bool hasUnboundExchange)
    {
        _world.Create("failures", isQueue: false);
        _client.BindFanout("failures", BindingKind.Topic);
        _client.Declare("work", true, DeadLetters);
        (string, object)[] exchange = hasUnboundExchange ? [("x-dead-letter-exchange", "amq.direct")] : [];
        _client.Declare("small", true, [("x-max-length", 2), .. exchange]);
        Reject("work", "a b");
        _client.Send("small", "L");

        var refusal = Assert.Throws<AdminException>(() => Redrive(new("work", TargetTopic: "small")));

        Assert.Contains("discards its oldest", refusal.Message);
        _world.World.RunFor(TimeSpan.FromSeconds(1));
        Assert.Equal("L", _client.Drain("small"));
        Assert.Equal((2, 0, true), Redrive(new("work", TargetTopic: "small")));
        _world.World.RunFor(TimeSpan.FromSeconds(1));
        Assert.Equal("a b", _client.Drain("small"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_redrive_refuses_a_target_that_would_discard_the_letters(bool hasUnboundKey)
    {
        Park("parked");
        _client.Declare("work", true, DeadLetters);
        _world.Run(
            _client.Id,
            () => _client.Connection.Topology.BindAsync("amq.direct", BindingKind.Queue, "parked", "", default));
        (string, object)[] route = [("x-dead-letter-exchange", "amq.direct"), ("x-dead-letter-routing-key", "own")];
        _client.Declare("instant", true, [("x-message-ttl", 0), .. hasUnboundKey ? route : []]);
        Reject("work", "a b");

        var refusal = Assert.Throws<AdminException>(() => Redrive(new("work", TargetTopic: "instant")));

        Assert.Contains("TTL of 0", refusal.Message);
        Assert.Equal("a b", _client.Drain("parked"));
    }

    [Fact]
    public void A_letter_that_was_redriven_to_an_earlier_queue_is_no_cycle()
    {
        foreach ((string queue, string next) in new[] { ("work", "failed"), ("failed", "parked") })
        {
            _client.Declare(
                queue, true, ("x-message-ttl", 0), ("x-dead-letter-exchange", ""), ("x-dead-letter-routing-key", next));
        }

        _client.Declare("parked", true);
        _client.Send("work", "a");
        _world.World.RunFor(TimeSpan.FromSeconds(4));

        Assert.Equal((1, 0, true), Redrive(new("failed", TargetTopic: "work")));

        _world.World.RunFor(TimeSpan.FromSeconds(4));
        Assert.Equal("a", _client.Drain("parked"));
    }

    [Fact]
    public void Health_reports_the_dead_letters_that_were_deleted_with_their_queue()
    {
        _client.Declare("full", true, ("x-max-length", 1), ("x-overflow", "reject-publish"));
        _client.BindFanout("full");
        _client.Send("full", "L");
        _client.Declare("work", true, DeadLetters);
        Reject("work", "a b c");
        Assert.False(_client.Warns("queue_discards"));

        _world.Finish(_world.Start(_client.Id, QueueOperations.Delete, new("work", Force: true)));

        _world.Until(() => _client.Warns("queue_discards"));
        Assert.Equal("queue_removed=3", _client.Discarded());
    }

    private string ExactIdOf(string queue) => $"transient:{_client.Find(queue)!.Id}";

    private void Park(string queue, bool isDurable = true)
    {
        _client.Declare(queue, isDurable);
        _client.BindFanout(queue);
    }

    private void Reject(string queue, string bodies)
    {
        _client.Send(queue, bodies);
        foreach (ulong tag in bodies.Split(' ').Select(_ => _client.Get(queue)!.DeliveryTag))
            _client.Do(channel => channel.Nack(tag, multiple: false, requeue: false));
        _world.World.RunFor(TimeSpan.FromSeconds(2));
    }

    private (long Redriven, long Skipped, bool IsComplete) Redrive(RedriveStepRequest request)
    {
        while (true)
        {
            RedriveResponse step = _world.Finish(_world.Start(_client.Id, QueueOperations.Redrive, request));
            if (step.Cursor is null)
                return (step.Redriven, step.Skipped, step.IsComplete);
            request = request with { DeadLetterTopic = step.DeadLetterTopic, Cursor = step.Cursor };
        }
    }
}
