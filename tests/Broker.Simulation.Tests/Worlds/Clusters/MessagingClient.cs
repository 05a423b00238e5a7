using Broker.Model;
using Broker.Server.Extensions;
using Broker.Server.Queues.Messaging;
using Broker.Server.Routing;
using Broker.Storage;
using Xunit;

namespace Broker.Simulation.Tests.Worlds.Clusters;

/// <summary>A protocol adapter without frames: one connection to a simulated broker, with one consumer.</summary>
internal sealed class MessagingClient : IDeliverySink, IPublishSink
{
    private readonly RoutedWorld _world;
    private readonly BrokerId _broker;
    private readonly Serial _serial;
    private readonly Destination? _target;
    private readonly MemoryBudget _memory = new(64 << 20);
    private readonly CancellationTokenSource _stop = new();
    private readonly List<Task> _background = [];
    private Task _running = Task.CompletedTask;
    private string _encoded = "";
    private int _holds;

    /// <param name="target">The destination of its own messages.</param>
    public MessagingClient(RoutedWorld world, BrokerId broker, Destination? target = null)
    {
        ExtensionHost host = world.World.Seat(broker).Node!.Host!;
        (_world, _broker, _target) = (world, broker, target);
        _serial = world.Run(broker, () => Task.FromResult(new Serial()));
        Context = new(RoutedWorld.Caller, "test", host.Router, host.Consumers, host.Time)
        {
            State = new(_memory),
            Transit = _memory,
            Guard = _background.Add,
        };
        Publisher = new(Context);
    }

    public ClientContext Context { get; }

    public Publisher Publisher { get; }

    public Consumer Consumer { get; private set; } = null!;

    public List<(string Value, Delivery Delivery)> Received { get; } = [];

    /// <summary>The values that it received, each followed by its number of earlier deliveries.</summary>
    public string Log => string.Join(' ', Received.Select(each => $"{each.Value}{each.Delivery.Failures}"));

    /// <summary>By position in <see cref="Received"/>, whether the outcome was applied.</summary>
    public SortedDictionary<long, bool> Confirmed { get; } = [];

    public List<ProduceResult> Published { get; } = [];

    public CancellationToken Stopping => _stop.Token;

    bool IDeliverySink.IsWritable => true;

    /// <summary>Starts code in the connection's serial.</summary>
    public Task Start(Func<Task> code)
    {
        Task? started = null;
        _world.Do(_broker, () => _serial.Post(() => started = code()));
        _world.Until(() => started is not null);
        return started!;
    }

    public void Finish(Task task)
    {
        _world.Until(() => task.IsCompleted);
        task.GetAwaiter().GetResult();
    }

    public void Run(Func<Task> code) => Finish(Start(code));

    public MessagingClient Consume(ConsumerSpec spec, long credit = int.MaxValue)
    {
        Run(async () =>
        {
            Consumer = await Consumer.OpenAsync(Context, spec, this, Stopping);
            _holds++;
            Consumer.SetCredit(credit, drains: false);
            _running = Consumer.RunAsync();
        });
        return this;
    }

    /// <summary>Waits for the delivery, settles it, and returns whether that was applied.</summary>
    public bool Settle(int index, Settlement outcome)
    {
        _world.Until(() => Received.Count > index);
        Run(() =>
        {
            Consumer.Settle(Received[index].Delivery, outcome);
            return Task.CompletedTask;
        });
        _world.Until(() => Confirmed.ContainsKey(index));
        return Confirmed[index];
    }

    public Publication Message(string value) => new(this, RoutedWorld.Records(value)[0], 100, 0, true);

    /// <summary>Ends the consumer, and checks that nothing has failed or is left.</summary>
    public void Close(ConsumerEnd end = ConsumerEnd.Cancelled)
    {
        Run(async () =>
        {
            Serial.Outside(_stop.Cancel);
            await _running;
            await Consumer.FinishAsync(end);
            Consumer.Dispose();
            Publisher.Release();
        });
        _background.ForEach(Finish);
        Assert.Equal((0, 0), (_holds, _memory.Used));
    }

    Task IDeliverySink.WhenProgress() => throw new InvalidOperationException("The sink is writable.");

    int? IDeliverySink.Encode(IncomingRecord record, int failures) => (_encoded = RoutedWorld.ValueOf(record)).Length;

    ValueTask<SendResult> IDeliverySink.SendAsync(Delivery delivery)
    {
        Assert.Same(_serial, SynchronizationContext.Current);
        (delivery.Tag, delivery.NeedsConfirmation) = (Received.Count, true);
        Received.Add((_encoded, delivery));
        return new(SendResult.Sent);
    }

    void IDeliverySink.OnPageEnd() => _encoded = "";

    void IDeliverySink.OnDrained(long unusedCredit) => Assert.Fail("No drain was requested.");

    void IDeliverySink.Forget(Delivery delivery) => Assert.Same(Received[(int)delivery.Tag].Delivery, delivery);

    void IDeliverySink.Confirm(Delivery delivery, bool isApplied) => Confirmed.Add(delivery.Tag, isApplied);

    void IDeliverySink.OnEvicted(RouteError reason) => Serial.Outside(_stop.Cancel);

    void IDeliverySink.OnClosed() => _holds--;

    Task<Routed<Destination>> IPublishSink.ResolveAsync(DestinationName? address) =>
        Task.FromResult(new Routed<Destination>(_target, null));

    void IPublishSink.Confirm(List<Publication> batch, ProduceResult[]? results) => Published.AddRange(results!);

    void IPublishSink.Hold() => _holds++;

    void IPublishSink.Release() => _holds--;
}
