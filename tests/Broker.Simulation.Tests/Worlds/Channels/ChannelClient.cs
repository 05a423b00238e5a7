using System.Text;
using System.Text.Json;
using Broker.Metadata;
using Broker.Metadata.Exchanges;
using Broker.Metadata.Fields;
using Broker.Model;
using Broker.Protocol.Admin.Exchanges;
using Broker.Server.Discarding;
using Broker.Server.Exchanges.Messaging;
using Broker.Server.Exchanges.Messaging.Messages;
using Broker.Server.Exchanges.Services;
using Broker.Server.Extensions;
using Broker.Server.Queues.Messaging;
using Broker.Simulation.Tests.Worlds.Clusters;
using Broker.Storage;
using Xunit;

namespace Broker.Simulation.Tests.Worlds.Channels;

/// <summary>An AMQP 0-9-1 adapter without frames: one connection to a simulated broker, with one channel.</summary>
internal sealed class ChannelClient : IChannelSink
{
    private readonly RoutedWorld _world;
    private readonly Serial _serial;
    private readonly MemoryBudget _memory = new(64 << 20);
    private readonly List<Task> _background = [];

    public ChannelClient(RoutedWorld world, int seat)
        : this(world, world.World.Seats[seat].Id)
    {
    }

    public ChannelClient(RoutedWorld world, BrokerId broker)
    {
        (_world, Id, Host) = (world, broker, world.World.Seat(broker).Node!.Host!);
        _serial = world.Run(broker, () => Task.FromResult(new Serial()));
        ClientContext context = new(RoutedWorld.Caller, "test", Host.Router, Host.Consumers, Host.Time)
        {
            State = new(_memory),
            Transit = _memory,
            Guard = _background.Add,
        };
        MessageFlow flow = world.Run(broker, () => Task.FromResult(Host.Flow));
        TopologySession topology = world.Run(broker, () => Host.Topology.OpenAsync(RoutedWorld.Caller, "/"));
        Connection = new(flow, context, topology, () => { });
        Channel = Connection.OpenChannel(this);
    }

    public BrokerId Id { get; }

    public ExtensionHost Host { get; }

    public MessageConnection Connection { get; }

    public MessageChannel Channel { get; }

    public List<GetResult> Received { get; } = [];

    public SortedDictionary<ulong, bool> Confirmed { get; } = [];

    /// <summary>Returns, cancellations and failures.</summary>
    public List<string> Events { get; } = [];

    bool IChannelSink.IsWritable => true;

    /// <summary>The body, with a star if it is redelivered.</summary>
    public static string Show(GetResult delivery) =>
        Encoding.UTF8.GetString(delivery.Message.Body.Span) + (delivery.IsRedelivered ? "*" : "");

    public static BasicProperties PropertiesOf(GetResult delivery) =>
        BasicProperties.Parse(delivery.Message.Properties);

    public static BasicMessage Message(string exchange, string key, string body, BasicProperties? properties = null) =>
        new(exchange, key, (properties ?? new()).ToBytes(), Encoding.UTF8.GetBytes(body));

    public T Start<T>(Func<T> code)
        where T : Task
    {
        T? started = null;
        _world.Do(Id, () => _serial.Post(() => started = code()));
        _world.Until(() => started is not null);
        return started!;
    }

    public T Run<T>(Func<Task<T>> code) => _world.Finish(Start(async () => await code()));

    public void Wait(Func<MessageChannel, Task> code) => Run(async () =>
    {
        await code(Channel);
        return true;
    });

    public void Do(Action<MessageChannel> code) => Wait(channel =>
    {
        code(channel);
        return Task.CompletedTask;
    });

    /// <summary>A queue that is not durable is transient and auto-delete.</summary>
    public void Declare(string name, bool isDurable, params (string Name, object Value)[] arguments)
    {
        var table = FieldTable.Of(arguments.Select(each => (each.Name, each.Value switch
        {
            int number => FieldValue.Of(number),
            bool flag => FieldValue.Of(flag),
            _ => FieldValue.Of((string)each.Value),
        })));
        Run(() => Connection.DeclareQueueAsync(new(name, isDurable, IsAutoDelete: !isDurable, Arguments: table)));
    }

    public void BindFanout(string name, BindingKind kind = BindingKind.Queue) =>
        _world.Run(Id, () => Connection.Topology.BindAsync("amq.fanout", kind, name, "", default));

    /// <param name="definition">The members of an object, with single quotes; null deletes the policy.</param>
    public void SetPolicy(string pattern, string? definition)
    {
        var values = JsonElement.Parse($"{{{definition?.Replace('\'', '"')}}}").EnumerateObject()
            .ToDictionary(each => each.Name, each => each.Value);
        ChangePoliciesRequest change = definition is null ? new([], [new("p")]) : new([new("p", pattern, values)], []);
        _world.Finish(_world.Start(Id, ExchangeOperations.ChangePolicies, change));
    }

    public QueueDeclaration? Find(string queue) => Host.Cluster.Image.FindDeclaration("/", queue);

    /// <summary>Publishes each word, and does not wait for the writes.</summary>
    public void Send(string key, string words, BasicProperties? properties = null, string exchange = "") =>
        Wait(async channel =>
        {
            foreach (string body in words.Split(' '))
                await channel.PublishAsync(Message(exchange, key, body, properties), mandatory: true);
        });

    public void Consume(string queue, bool noAck = false, bool isExclusive = false, int priority = 0) =>
        Wait(channel => channel.ConsumeAsync(
            queue, queue, noAck, isExclusive, FieldTable.Of([("x-priority", FieldValue.Of(priority))]), _ => { }));

    public GetResult? Get(string queue, bool noAck = false) => Run(() => Channel.GetAsync(queue, noAck));

    public string Drain(string queue) => string.Join(' ', Enumerable.Range(0, int.MaxValue)
        .Select(_ => Get(queue, noAck: true)).TakeWhile(each => each is not null).Select(each => Show(each!)));

    public (long Messages, int Consumers) Count(string queue)
    {
        QueueStatus status = Run(() => Connection.InspectQueueAsync(queue));
        return (status.Messages, status.Consumers);
    }

    /// <summary>Waits for these deliveries, and checks that no further one follows.</summary>
    public void Expect(string words)
    {
        _world.Until(() => Received.Count >= words.Split(' ', StringSplitOptions.RemoveEmptyEntries).Length);
        _world.World.RunFor(TimeSpan.FromMilliseconds(300));
        Assert.Equal(words, string.Join(' ', Received.Select(Show)));
    }

    public bool Warns(string condition) => _world.World.Seats
        .Any(seat => seat.Node!.Host!.Health.Current().Any(each => each.Kind == condition));

    /// <summary>The cluster's totals by reason, without finished jobs.</summary>
    public string Discarded() => string.Join(' ',
        from reason in DiscardReason.All.Except([DiscardReason.Finished])
        let count = _world.World.Seats.Sum(seat => seat.Node!.Replicas!.Discards.Gate.Log.TotalOf(reason))
        where count > 0
        select $"{reason.Name}={count}");

    /// <summary>Closes the channel, and checks that nothing has failed or is left.</summary>
    public void Close(ConsumerEnd end = ConsumerEnd.Cancelled)
    {
        Assert.True(Run(() => Channel.CloseAsync(end)));
        _world.Until(() =>
        {
            _background.RemoveAll(each => each.IsCompletedSuccessfully);
            return _background.TrueForAll(each => each.IsCompleted);
        });
        _background.ForEach(each => each.GetAwaiter().GetResult());
        Assert.Equal((0, 0, 0), (_memory.Used, Host.Flow.Unwritten.Used, Host.Flow.LargeMessages.Used));
    }

    Task IChannelSink.WhenProgress() => throw new InvalidOperationException("The sink is writable.");

    void IChannelSink.Deliver(string consumerTag, ulong deliveryTag, bool isRedelivered, BasicMessage message)
    {
        Assert.Same(_serial, SynchronizationContext.Current);
        Received.Add(new(deliveryTag, isRedelivered, message, 0));
    }

    void IConfirmSink.Return(BasicMessage message) => Events.Add($"returned after {Confirmed.Count} confirms");

    void IConfirmSink.Confirm(ulong sequence, bool multiple, bool isAccepted)
    {
        Confirmed.Add(sequence, isAccepted);
        for (ulong earlier = 1; multiple && earlier < sequence; earlier++)
            Confirmed.TryAdd(earlier, isAccepted);
    }

    void IChannelSink.OnCancelled(string consumerTag) => Events.Add($"cancelled {consumerTag}");

    void IConfirmSink.OnFailed(ReplyException error) => Events.Add($"failed {error.Code}");
}
