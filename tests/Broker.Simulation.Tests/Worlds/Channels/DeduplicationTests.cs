using Broker.Metadata;
using Broker.Metadata.Exchanges;
using Broker.Metadata.Fields;
using Broker.Protocol.Admin;
using Broker.Protocol.Records;
using Broker.Server.Exchanges.Messaging.Messages;
using Broker.Server.Routing;
using Broker.Simulation.Tests.Worlds.Clusters;
using Xunit;

namespace Broker.Simulation.Tests.Worlds.Channels;

[Trait("Tier", "Default")]
public sealed class DeduplicationTests
{
    private const string Window = "x-deduplication-window";

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_repeat_is_dropped_within_the_window_of_the_first_message(bool isDurable)
    {
        using var world = new RoutedWorld();
        ChannelClient client = new(world, 0);
        client.Declare("q", isDurable, (Window, 10_000));
        Send(client, "a b a");
        client.Send("q", "plain plain");
        Assert.Equal(4, client.Count("q").Messages);
        Assert.Equal("a b plain plain", client.Drain("q"));

        world.World.RunFor(TimeSpan.FromSeconds(6));
        Send(client, "a c");
        world.World.RunFor(TimeSpan.FromSeconds(6));
        Send(client, "a c a");

        Assert.Equal("c a", client.Drain("q"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_new_leader_knows_the_ids_that_were_consumed_before_a_cleanup(bool isPlanned)
    {
        using var world = new RoutedWorld();
        new ChannelClient(world, 0).Declare("q", true, (Window, 600_000));
        Destination queue = new("q", new ChannelClient(world, 0).Find("q")!.Id, 1, QueueKind.Declared);
        ChannelClient client = new(world, world.FollowersOf(queue).Item1);
        Send(client, "a b");
        Assert.Equal("a b", client.Drain("q"));
        world.World.RunFor(TimeSpan.FromSeconds(100));

        world.EndLeader(queue, isPlanned);
        Send(client, "b c a");

        Assert.Equal("c", client.Drain("q").TrimEnd('*'));
    }

    [Fact]
    public void The_log_is_deleted_once_its_ids_have_left_the_window()
    {
        using var world = new RoutedWorld();
        ChannelClient client = new(world, 0);
        client.Declare("q", true, (Window, 10_000));
        Send(client, "a b");
        client.Drain("q");

        world.World.RunFor(TimeSpan.FromSeconds(150));

        Assert.Empty(world.ReadAll(client.Id, new("q", client.Find("q")!.Id, 1, QueueKind.Declared)));
    }

    [Fact]
    public void Through_faults_a_publisher_that_repeats_everything_is_consumed_once() => Searches.Run(4, seed =>
    {
        using var world = new RoutedWorld(seed);
        ChannelClient client = new(world, 0), reader = new(world, 0);
        client.Declare("q", true, (Window, 3_600_000), ("x-max-priority", (int)(seed % 2)));
        reader.Consume("q", noAck: true);
        (int count, bool sends, Random random) = (0, true, new(seed));
        Task<bool> sending = client.Start(async () =>
        {
            for (; sends; await world.DelayAsync(client.Id, 40))
            {
                await client.Channel.PublishAsync(MessageOf($"{count++}"), mandatory: true);
                await client.Channel.PublishAsync(
                    MessageOf($"{random.Next(count)}") with { Body = "repeat"u8.ToArray() }, mandatory: true);
            }

            return true;
        });

        world.InjectFaults(client.Id, [world.World.Seats[1].Id, world.World.Seats[2].Id], random);
        sends = false;
        world.Finish(sending);

        world.Until(() => reader.Received.Count >= count);
        world.World.RunFor(TimeSpan.FromSeconds(5));

        // A failover can lose an acknowledgement. The first copy is then delivered again, and must be marked.
        HashSet<string> seen = [];
        Assert.Equal(
            Enumerable.Range(0, count).Select(each => $"{each}"),
            from delivery in reader.Received
            let body = ChannelClient.Show(delivery).TrimEnd('*')
            where seen.Add(body) || !delivery.IsRedelivered
            select body);
    });

    [Theory]
    [InlineData(true, "x-max-length")]
    [InlineData(false, "x-max-length")]
    [InlineData(true, "x-max-length-bytes")]
    [InlineData(false, "x-max-length-bytes")]
    public void A_full_queue_confirms_a_repeat_and_does_not_dead_letter_it(bool isDurable, string limit)
    {
        using var world = new RoutedWorld();
        ChannelClient client = new(world, 0);
        client.Declare("dead", isDurable: true);
        client.BindFanout("dead");
        client.Declare(
            "q", isDurable, (Window, 10_000), (limit, 2), ("x-overflow", "reject-publish-dlx"),
            ("x-dead-letter-exchange", "amq.fanout"));
        client.Do(channel => channel.SelectConfirms());

        Assert.Equal("+ + + +", Confirms("a", "a", "a", "b"));
        Assert.Equal("+ - + - +", Confirms("b", "c a d b"));
        world.World.RunFor(TimeSpan.FromSeconds(11));
        Assert.Equal("-", Confirms("a"));
        Assert.Equal(("a b", "c d a"), (client.Drain("q"), client.Drain("dead")));

        string Confirms(params string[] rounds)
        {
            int before = client.Confirmed.Count;
            foreach (string ids in rounds)
            {
                int expected = client.Confirmed.Count + ids.Split(' ').Length;
                Send(client, ids);
                world.Until(() => client.Confirmed.Count == expected);
            }

            return string.Join(' ', client.Confirmed.Values.Skip(before).Select(isAccepted => isAccepted ? "+" : "-"));
        }
    }

    [Fact]
    public void A_full_queue_accepts_the_repeats_of_any_producer()
    {
        using var world = new RoutedWorld();
        ChannelClient client = new(world, 0);
        client.Declare("q", true, (Window, 600_000), ("x-max-length", 2), ("x-overflow", "reject-publish"));
        Destination queue = new("q", client.Find("q")!.Id, 1, QueueKind.Declared);

        Assert.Equal([true, true, true, true, true, false], "a a a b a c".Split(' ').Select(IsAccepted));
        Assert.Equal("a b", client.Drain("q"));

        bool IsAccepted(string id)
        {
            OutgoingRecord record = RoutedWorld.Records(id)[0];
            record = record with { Headers = [new(QueueHeaders.MessageId, record.Value!.Value.ToArray())] };
            return world.Run(client.Id, async () => await world.Open(client.Id).ProduceAsync(queue, [record]))
                is [{ Error: null }];
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_repeated_delayed_message_is_dropped_but_a_consumer_can_retry_through_a_delay(bool isDurable)
    {
        using var world = new RoutedWorld();
        ChannelClient client = new(world, 0);
        client.Declare("q", isDurable, (Window, 600_000));
        world.Run(client.Id, () => client.Connection.Topology.DeclareExchangeAsync(
            "later", ExchangeDeclaration.Delayed, isDurable: true, isAutoDelete: false, isInternal: false,
            FieldTable.Of(("x-delayed-type", FieldValue.Of("fanout")))));
        world.Run(client.Id, () => client.Connection.Topology.BindAsync("later", BindingKind.Queue, "q", "", default));

        // The first copy is still waiting in the queue.
        Delay("a", 100, thenMs: 2000);
        Delay("a", 100, thenMs: 2000);
        client.Consume("q", noAck: true);
        client.Expect("a");

        // The first copy is delivered before the repeat is due.
        Delay("b", 3000, thenMs: 2000);
        Delay("b", 3000, thenMs: 5000);
        client.Expect("a b");

        // Each follows a delivery.
        Delay("b", 3000, thenMs: 5000);
        Delay("b", 3000, thenMs: 5000);
        client.Expect("a b b b");

        // Another delay or body is another message.
        Delay("c", 1000, thenMs: 0);
        Delay("c", 2000, thenMs: 0);
        Delay("d", 2000, thenMs: 5000, id: "c");
        client.Expect("a b b b c c d");

        void Delay(string body, int ms, int thenMs, string? id = null)
        {
            FieldTable headers = FieldTable.Of(("x-delay", FieldValue.Of(ms)));
            client.Send("", body, new() { MessageId = id ?? body, Headers = headers }, "later");
            world.World.RunFor(TimeSpan.FromMilliseconds(thenMs));
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_retry_after_a_dropped_repeat_survives_a_new_leader(bool failsOver)
    {
        using var world = new RoutedWorld();
        new ChannelClient(world, 0).Declare("q", true, (Window, 600_000));
        Destination queue = new("q", new ChannelClient(world, 0).Find("q")!.Id, 1, QueueKind.Declared);
        ChannelClient client = new(world, world.FollowersOf(queue).Item1);
        world.Run(client.Id, () => client.Connection.Topology.DeclareExchangeAsync(
            "later", ExchangeDeclaration.Delayed, isDurable: true, isAutoDelete: false, isInternal: false,
            FieldTable.Of(("x-delayed-type", FieldValue.Of("fanout")))));
        world.Run(client.Id, () => client.Connection.Topology.BindAsync("later", BindingKind.Queue, "q", "", default));

        Delay(thenS: 10);
        Delay(thenS: 25);
        Assert.Equal("a", client.Drain("q"));
        Delay(thenS: 10);
        Assert.Equal("", client.Drain("q"));
        if (failsOver)
            world.EndLeader(queue, isPlanned: true);
        world.World.RunFor(TimeSpan.FromSeconds(40));

        Assert.Equal("a", client.Drain("q").TrimEnd('*'));

        void Delay(int thenS)
        {
            FieldTable headers = FieldTable.Of(("x-delay", FieldValue.Of(30_000)));
            client.Send("", "a", new() { MessageId = "a", Headers = headers }, "later");
            world.World.RunFor(TimeSpan.FromSeconds(thenS));
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_repeat_in_the_batch_of_its_first_message_is_confirmed(bool isDurable)
    {
        using var world = new RoutedWorld();
        ChannelClient client = new(world, 0);
        client.Declare("q", isDurable, (Window, 10_000), ("x-max-length", 2), ("x-overflow", "reject-publish"));
        client.Do(channel => channel.SelectConfirms());
        client.Wait(async channel =>
        {
            foreach (string id in "a b a".Split(' '))
                await channel.PublishAsync(ChannelClient.Message("", "q", id, new() { MessageId = id }), true);
        });
        world.Until(() => client.Confirmed.Count == 3);

        Assert.Equal([true, true, true], client.Confirmed.Values);
    }

    [Fact]
    public void A_dead_letter_returns_to_its_queue()
    {
        using var world = new RoutedWorld();
        ChannelClient client = new(world, 0);
        client.Declare("q", true, (Window, 600_000), ("x-dead-letter-exchange", ""));
        Send(client, "a");
        ulong tag = client.Get("q")!.DeliveryTag;

        client.Do(channel => channel.Nack(tag, multiple: false, requeue: false));
        client.Consume("q");

        client.Expect("a");
    }

    [Fact]
    public void The_repeats_of_any_producer_reach_the_partition_of_the_first_message()
    {
        using var world = new RoutedWorld();
        Destination queue = world.Create("q", partitions: 4);
        ChannelClient client = new(world, 0);
        Dictionary<string, string?> configs = new() { [ShareConfigTable.DeduplicationWindowMs] = "60000" };
        world.Finish(world.Start(client.Id, QueueOperations.Configure, new("q", configs)));
        world.World.RunFor(TimeSpan.FromSeconds(1));
        foreach (string id in "a b c a b c c b a".Split(' '))
        {
            OutgoingRecord record = RoutedWorld.Records(id)[0];
            record = record with { Headers = [new(QueueHeaders.MessageId, record.Value!.Value.ToArray())] };
            world.Run(client.Id, async () => await world.Open(client.Id).ProduceAsync(queue, [record]));
        }

        Assert.Equal(["a", "b", "c"], client.Drain("q").Split(' ').Order());
    }

    [Fact]
    public void Without_enough_memory_the_oldest_ids_are_forgotten_and_health_warns()
    {
        using var world = new RoutedWorld(heapBytes: 16 << 20);
        ChannelClient client = new(world, 0);
        client.Declare("q", true, (Window, 3_600_000));
        client.Consume("q", noAck: true);
        Send(client, string.Join(' ', Enumerable.Range(0, 8000)));
        Send(client, "7999 0");

        client.Expect(string.Join(' ', Enumerable.Range(0, 8000).Append(0)));
        Assert.True(client.Warns("queue_deduplication_short"));
    }

    [Fact]
    public void A_window_can_be_set_while_the_index_is_full()
    {
        const int Jobs = 40_000;
        using var world = new RoutedWorld(brokers: 1, heapBytes: 4 << 20);
        Destination queue = world.Create("q", replicas: 1);
        ChannelClient client = new(world, 0);
        Configure(ShareConfigTable.Ordering, "key");
        foreach (int[] keys in Enumerable.Range(0, Jobs).Chunk(500))
        {
            OutgoingRecord[] records = [.. keys.Select(BitConverter.GetBytes).Select(k => new OutgoingRecord(k, k))];
            world.Run(client.Id, async () => await world.Open(client.Id).ProduceAsync(queue, records));
        }

        world.Until(() => client.Warns("queue_index_full"));
        Configure(ShareConfigTable.DeduplicationWindowMs, "60000");
        client.Consume("q", noAck: true);

        world.Until(() => client.Received.Count == Jobs);

        void Configure(string name, string value) => world.Finish(world.Start(
            client.Id, QueueOperations.Configure, new("q", new Dictionary<string, string?> { [name] = value })));
    }

    private static BasicMessage MessageOf(string id) => ChannelClient.Message("", "q", id, new() { MessageId = id });

    private static void Send(ChannelClient client, string ids) => client.Wait(async channel =>
    {
        foreach (string id in ids.Split(' '))
            await channel.PublishAsync(MessageOf(id), mandatory: true);
    });
}
