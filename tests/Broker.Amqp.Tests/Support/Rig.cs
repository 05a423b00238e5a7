using Broker.Server.Queues.Messaging;
using Broker.Storage;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;

namespace Broker.Amqp.Tests.Support;

/// <summary>Runs connections on the test's thread, with a fake clock and a router in memory.</summary>
internal sealed class Rig : SynchronizationContext, ILogger, IDisposable
{
    public const int MaxMessageBytes = 200_000;

    private readonly SynchronizationContext? _outer = Current;
    private readonly Queue<(SendOrPostCallback Callback, object? State)> _work = [];
    private readonly List<Peer> _peers = [];
    private readonly List<Exception> _bugs = [];

    public Rig(int stateBytes = 64 << 20, int transitBytes = 64 << 20)
    {
        SetSynchronizationContext(this);
        Router = new MemoryRouter(Time);
        var consumers = new ConsumerRegistry(
            new(1), new OtherRegistries(_ => OtherBrokers), new(Time, _ => ConsumerTimeout), Time, new(new Random(1)));
        Services = new AmqpServices(Router, consumers, Time, this)
        {
            MaxMessageBytes = MaxMessageBytes,
            IdleTimeout = TimeSpan.FromSeconds(60),
            StallTimeout = TimeSpan.FromSeconds(30),
            Transit = new MemoryBudget(transitBytes),
            State = new MemoryBudget(stateBytes),
            IsInMinority = () => IsInMinority,
        };
    }

    public bool IsInMinority { get; set; }

    public FakeTimeProvider Time { get; } = new();

    public MemoryRouter Router { get; }

    public AmqpServices Services { get; }

    public TimeSpan? ConsumerTimeout { get; set; }

    public Claim[] OtherBrokers { get; set; } = [];

    /// <summary>A connection that has sent nothing.</summary>
    public Peer Dial()
    {
        _peers.Add(new Peer(this));
        return _peers[^1];
    }

    /// <summary>An open connection with one session.</summary>
    public Peer Connect(string container = "app", uint window = 100_000, uint maxFrame = 65_536, uint? idle = null) =>
        Dial().Open(container, window, maxFrame, idle);

    public void Run()
    {
        for (int steps = 0; _work.TryDequeue(out var item); steps++)
        {
            Assert.True(steps < 1_000_000, "The broker does not come to rest.");
            item.Callback(item.State);
        }

        Assert.Empty(_bugs);
    }

    public void Advance(double seconds)
    {
        for (int tenth = 0; tenth < seconds * 10; tenth++)
        {
            Time.Advance(TimeSpan.FromMilliseconds(100));
            Run();
        }
    }

    public override void Post(SendOrPostCallback d, object? state) => _work.Enqueue((d, state));

    /// <summary>Whatever a test did, the connections end without a trace.</summary>
    public void Dispose()
    {
        try
        {
            Router.ResumeWrites();
            _peers.ForEach(peer => peer.Abort());
            Run();
            Advance(_peers.TrueForAll(peer => peer.HasEnded) ? 0 : 25);
            Assert.All(_peers, peer => Assert.True(peer.HasEnded));
            Assert.Equal((0, 0), (Services.State.Used, Services.Transit.Used));
            Assert.Equal((0, 0, 0), (Services.Counts.Connections, Services.Counts.Links, Router.Sessions));
            Assert.Empty(Router.Groups.SelectMany(Services.Consumers.FindLocal));
        }
        finally
        {
            SetSynchronizationContext(_outer);
        }
    }

    IDisposable? ILogger.BeginScope<TState>(TState state) => null;

    bool ILogger.IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Error;

    void ILogger.Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception,
        Func<TState, Exception?, string> formatter) => _bugs.Add(exception!);
}
