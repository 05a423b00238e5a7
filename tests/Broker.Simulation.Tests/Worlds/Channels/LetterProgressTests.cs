using Broker.Metadata;
using Broker.Metadata.Exchanges;
using Broker.Metadata.Fields;
using Broker.Server.Exchanges.Messaging.Messages;
using Broker.Server.Queues;
using Broker.Server.Queues.DeadLetters;
using Broker.Server.Routing;
using Broker.Simulation.Tests.Worlds.Clusters;
using Xunit;

namespace Broker.Simulation.Tests.Worlds.Channels;

/// <summary>Messages to the exchange "in" reach the queues bound to "out", as dead letters or after a delay.</summary>
[Trait("Tier", "Default")]
public sealed class LetterProgressTests
{
    private static readonly (string, object)[] HoldsOne = [("x-max-length", 1), ("x-overflow", "reject-publish")];

    private static readonly (string, object)[] AtLeastOnce =
        [("x-queue-type", "quorum"), ("x-overflow", "reject-publish"), ("x-dead-letter-strategy", "at-least-once")];

    [Theory]
    [InlineData("durable")]
    [InlineData("transient")]
    [InlineData("delayed")]
    public void A_full_queue_holds_up_only_its_own_messages_and_then_gets_them_in_order(string source)
    {
        using Setup test = new(source);
        test.Add("small", ["slow", "both"], HoldsOne);
        test.Add("healthy", ["fast", "both"]);

        test.Send("slow:a slow:b fast:1 both:c");
        test.Send("fast:2 slow:d both:e fast:3");

        Assert.Equal("1 c 2 e 3", test.Client.Drain("healthy"));
        Assert.Equal(4, test.Source.PendingDeadLetters);
        Assert.Contains("'small'", test.Source.DeadLetterError);
        Assert.True(test.Client.Warns("dead_letters_blocked"));

        test.Client.Consume("small", noAck: true);
        test.Client.Expect("a b c d e");
        Assert.Equal(("", 0, null), (test.Client.Drain("healthy"), test.Source.Backlog, test.Source.DeadLetterError));
    }

    [Fact]
    public void Letters_without_a_binding_hold_up_no_others_and_precede_later_ones_with_their_key()
    {
        using Setup test = new("durable");
        test.Add("healthy", ["fast"]);
        test.Send("never:x late:a fast:1 late:b");
        test.Send("fast:2");
        Assert.Equal("1 2", test.Client.Drain("healthy"));
        Assert.True(test.Client.Warns("dead_letters_blocked"));

        test.Add("bound", ["late"]);
        test.Send("late:c");

        Assert.Equal(("a b c", 1), (test.Client.Drain("bound"), test.Source.PendingDeadLetters));
    }

    [Fact]
    public void A_letter_that_is_bound_elsewhere_leaves_the_line_of_a_full_queue()
    {
        using Setup test = new("durable");
        test.Add("small", ["stays", "moves"], HoldsOne);
        test.Send(string.Join(' ', Enumerable.Repeat("stays:x", 100)) + " moves:a");

        test.World.Run(test.Client.Id, () =>
            test.Client.Connection.Topology.UnbindAsync("out", BindingKind.Queue, "small", "moves", default));
        test.Add("other", ["moves"]);
        test.Wait();

        Assert.Equal(("a", 99), (test.Client.Drain("other"), test.Source.PendingDeadLetters));
    }

    [Fact]
    public void A_letter_that_is_too_large_for_its_target_holds_up_no_others()
    {
        using Setup test = new("durable");
        Destination topic = test.World.Create("tiny", isQueue: false, configs: [new("max.message.bytes", "2000")]);
        test.Bind("out", "tiny", "k", BindingKind.Topic);

        test.Send($"k:a k:{new string('x', 3000)} k:b");
        test.Send("k:c");

        Assert.Equal(["a", "b", "c"], test.World.ReadAll(test.Client.Id, topic).Select(RoutedWorld.ValueOf));
        Assert.Equal(1, test.Source.PendingDeadLetters);
    }

    [Fact]
    public void A_target_without_a_leader_holds_up_no_others()
    {
        using Setup test = new("transient");
        test.Add("healthy", ["fast"]);
        Destination lost = Enumerable.Range(0, 20).Select(i => test.World.Create($"lost{i}", replicas: 1))
            .First(queue => test.World.LeaderOf(queue) != test.Client.Id);
        test.Bind("out", lost.Name, "slow");
        var host = test.World.LeaderOf(lost);
        test.World.World.Seat(host).Kill();

        // The attempt to write is still running when the second letter must have arrived.
        test.Client.Send("slow", "a", exchange: "in");
        test.World.World.RunFor(TimeSpan.FromSeconds(1));
        test.Send("slow:b fast:1");
        Assert.Equal((2, "1"), (test.Source.PendingDeadLetters, test.Client.Drain("healthy")));

        test.World.Restart(host);
        test.World.Until(() => test.Source.Backlog == 0);
        Assert.Equal("a b", test.Client.Drain(lost.Name));
    }

    [Fact]
    public void A_letter_that_is_too_large_is_reported_by_health()
    {
        using Setup test = new("durable");
        test.World.Create("tiny", isQueue: false, configs: [new("max.message.bytes", "2000")]);
        test.Bind("out", "tiny", "k", BindingKind.Topic);
        test.Send($"k:{new string('x', 3000)}");
        int warned = 0;
        for (int i = 0; i < 60; i++)
        {
            test.World.World.RunFor(TimeSpan.FromMilliseconds(1013));
            warned += test.Client.Warns("dead_letters_blocked") ? 1 : 0;
        }

        Assert.Equal((1, 60), (test.Source.PendingDeadLetters, warned));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_target_with_a_byte_limit_gets_its_letters_in_order(bool isDurable)
    {
        using Setup test = new("durable");
        test.Client.Declare("small", isDurable, ("x-max-length-bytes", 5), ("x-overflow", "reject-publish"));
        test.Bind("out", "small", "k");
        test.Send("k:aaa k:bbb k:c");
        test.Client.Consume("small", noAck: true);
        test.Client.Expect("aaa bbb c");
    }

    [Theory]
    [InlineData(1)]
    [InlineData(900_000)]
    public void Large_letters_for_targets_without_a_leader_hold_up_no_others(int bytes)
    {
        using Setup test = new("transient");
        test.Add("healthy", ["fast"]);
        var lost = Enumerable.Range(0, 24).Select(i => test.World.Create($"lost{i}", replicas: 1)).ToArray()
            .GroupBy(queue => test.World.LeaderOf(queue)).First(each => each.Key != test.Client.Id);
        foreach (Destination queue in lost)
            test.Bind("out", queue.Name, "slow");
        test.World.World.Seat(lost.Key).Kill();
        test.World.World.RunFor(TimeSpan.FromSeconds(15));
        test.Client.Send("slow", new string('x', bytes), exchange: "in");
        test.World.World.RunFor(TimeSpan.FromSeconds(1));
        test.Client.Send("fast", "1", exchange: "in");
        test.World.World.RunFor(TimeSpan.FromSeconds(3));

        Assert.Equal("1", test.Client.Drain("healthy"));
    }

    [Fact]
    public void A_letter_waits_if_its_only_target_is_deleted_during_the_write()
    {
        using Setup test = new("durable");
        var source = test.World.LeaderOf(new("wait", test.Client.Find("wait")!.Id, 1, QueueKind.Declared));
        Destination lost = Enumerable.Range(0, 20).Select(i => test.World.Create($"lost{i}", 1, false, replicas: 1))
            .First(at => test.World.LeaderOf(at) != test.Client.Id && test.World.LeaderOf(at) != source);
        test.Bind("out", lost.Name, "slow", BindingKind.Topic);
        test.World.World.Seat(test.World.LeaderOf(lost)).Kill();
        test.World.World.RunFor(TimeSpan.FromSeconds(15));
        test.Send("slow:a");
        Assert.Equal(1, test.Source.PendingDeadLetters);
        var topics = test.World.World.Seat(test.Client.Id).Node!.Services!.TopicService;
        test.World.Run(test.Client.Id, () => topics.DeleteAsync(RoutedWorld.Caller, [new(lost.Name, default)]));
        test.World.World.RunFor(TimeSpan.FromSeconds(60));

        Assert.Equal(1, test.Source.PendingDeadLetters);
    }

    [Fact]
    public void Only_a_change_of_its_own_routes_makes_a_queue_read_its_waiting_letters_again()
    {
        using Setup test = new("durable");
        RouteVersion routes = new(test.Share);
        long first = routes.At(test.Client.Host.Cluster.Image);

        test.Client.Declare("reply", isDurable: false);
        test.Add("other", []);
        test.Bind("amq.direct", "other", "k");
        Assert.Equal(first, routes.At(test.Client.Host.Cluster.Image));

        test.Bind("out", "amq.fanout", "k", BindingKind.Exchange);
        Assert.Equal(first + 1, routes.At(test.Client.Host.Cluster.Image));
        test.Bind("amq.fanout", "other", "");
        Assert.Equal(first + 2, routes.At(test.Client.Host.Cluster.Image));
    }

    [Fact]
    public void Each_target_gets_its_letters_once_and_in_order_however_they_block() => Searches.Run(4, seed =>
    {
        using Setup test = new(seed % 2 == 0 ? "durable" : "transient", seed);
        (Random random, string[] queues) = (new(seed), ["p", "q", "r"]);
        var (sent, got) = (queues.ToDictionary(x => x, _ => new List<string>()), new List<(string, string)>());
        foreach (string queue in queues)
            test.Add(queue, [queue, "all"], ("x-max-length", random.Next(1, 30)), ("x-overflow", "reject-publish"));
        for (int count = 0; count < 400; test.World.World.RunFor(TimeSpan.FromMilliseconds(random.Next(300))))
        {
            string key = random.Next(4) == 0 ? "all" : queues[random.Next(3)];
            string[] bodies = [.. Enumerable.Range(0, random.Next(1, 15)).Select(_ => $"{count++}")];
            test.Client.Send(key, string.Join(' ', bodies), exchange: "in");
            Array.ForEach(key == "all" ? queues : [key], queue => sent[queue].AddRange(bodies));
            Take(queues[random.Next(2)]);
        }

        Assert.True(test.Source.PendingDeadLetters > 0);
        for (int rounds = 0; rounds < 500 && got.Count < sent.Values.Sum(each => each.Count); rounds++)
        {
            Array.ForEach(queues, Take);
            test.World.World.RunFor(TimeSpan.FromSeconds(1));
        }

        Assert.All(queues, queue => Assert.Equal(sent[queue], got.Where(x => x.Item1 == queue).Select(x => x.Item2)));
        Assert.Equal(0, test.Source.Backlog);

        void Take(string queue) => got.AddRange(
            test.Client.Drain(queue).Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(body => (queue, body)));
    });

    private sealed class Setup : IDisposable
    {
        private readonly bool _isDelayed;

        public Setup(string source, int seed = 1)
        {
            (World, _isDelayed) = (new(seed), source == "delayed");
            Client = new(World, 0);
            Declare("out", _isDelayed ? ExchangeDeclaration.Delayed : "direct");
            if (_isDelayed)
                return;
            Declare("in", "fanout");
            (string, object)[] expires = [("x-message-ttl", 10), ("x-dead-letter-exchange", "out")];
            Client.Declare("wait", source == "durable", source == "durable" ? [.. expires, .. AtLeastOnce] : expires);
            Bind("in", "wait", "");
        }

        public RoutedWorld World { get; }

        public ChannelClient Client { get; }

        public ShareStateResult Source => Share.Describe();

        public SharePartition Share => World.World.Seats.Select(seat => seat.Node?.Replicas?.Queues)
            .SelectMany(at => at?.Replicas.Led().Concat(at.Transient.All().Select(each => each.Share)) ?? [])
            .Single(share => share.Topic == (_isDelayed ? "out.delayed" : "wait"));

        public void Add(string queue, string[] keys, params (string, object)[] arguments)
        {
            Client.Declare(queue, isDurable: true, arguments);
            foreach (string key in keys)
                Bind("out", queue, key);
        }

        public void Bind(string exchange, string target, string key, BindingKind kind = BindingKind.Queue) =>
            World.Run(Client.Id, () => Client.Connection.Topology.BindAsync(exchange, kind, target, key, default));

        /// <param name="messages">Each is KEY:BODY.</param>
        public void Send(string messages)
        {
            BasicProperties delay = new() { Headers = FieldTable.Of(("x-delay", FieldValue.Of(10))) };
            foreach (string[] message in messages.Split(' ').Select(each => each.Split(':')))
                Client.Send(message[0], message[1], _isDelayed ? delay : null, _isDelayed ? "out" : "in");
            Wait();
        }

        public void Wait() => World.World.RunFor(TimeSpan.FromSeconds(4));

        public void Dispose() => World.Dispose();

        private void Declare(string exchange, string type) => World.Run(Client.Id, () =>
            Client.Connection.Topology.DeclareExchangeAsync(
                exchange, type, isDurable: true, isAutoDelete: false, isInternal: false,
                _isDelayed ? FieldTable.Of(("x-delayed-type", FieldValue.Of("direct"))) : default));
    }
}
