using Broker.Model;

namespace Broker.MetadataQuorum;

/// <summary>
/// The direct link to another voter. It keeps two connections open and pings on both, which measures the round trip and
/// detects a broken link. DotNext gets one of them when it connects, so no request waits for a name lookup or a
/// handshake. Thread-safe.
/// </summary>
/// <param name="idleEnd">Returns <see cref="IdleQuorum.Ended"/>. Pings are rare until then.</param>
internal sealed class VoterLink(
    BrokerId voter, QuorumOptions options, QuorumEnvironment environment, VoterGate gate, Func<Task?> idleEnd)
{
    private const int Connections = 2;
    private const int Samples = 8;

    /// <summary>A timeout is counted in steps, so that a pause of this process uses up only one of them.</summary>
    private const int TimeoutSteps = 4;

    private readonly Lock _gate = new();
    private readonly List<Spare> _spares = [];
    private readonly Queue<TimeSpan> _roundTrips = new();
    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile int _open;
    private volatile string? _failure;
    private volatile bool _cannotOpen;
    private long _lastResponse;
    private long _resumedAt;
    private long _supportedAt;

    public BrokerId Voter => voter;

    /// <summary>A connection has responded to a ping, and has not failed since.</summary>
    public bool IsUp => _open > 0;

    /// <summary>New connections fail, so DotNext cannot get one even if an established one still responds.</summary>
    public bool CannotOpen => _cannotOpen;

    /// <summary>The last failure, until the voter responds to a ping again.</summary>
    public string? Failure => _failure;

    /// <summary>The shortest recent round trip, which a busy CPU does not inflate. Zero if the link is down.</summary>
    public TimeSpan RoundTrip
    {
        get
        {
            lock (_gate)
                return IsUp ? _roundTrips.Min() : TimeSpan.Zero;
        }
    }

    /// <summary>Completes with the next response to a ping, or the next failure.</summary>
    public Task Changed
    {
        get
        {
            lock (_gate)
                return _changed.Task;
        }
    }

    private TimeSpan PingInterval => 3 * options.RetryDelay;

    private TimeSpan IdlePingInterval => 50 * options.RetryDelay;

    private TimeSpan PingTimeout =>
        options.RequestTimeout > options.LongestElectionTimeout
            ? options.RequestTimeout
            : options.LongestElectionTimeout;

    public Task RunAsync(CancellationToken stopping) =>
        Task.WhenAll(Enumerable.Range(0, Connections).Select(_ => KeepConnectionAsync(stopping)));

    /// <summary>Transfers an open connection to the caller. The last one stays here for the pings.</summary>
    public Stream? TryTake()
    {
        lock (_gate)
        {
            if (_failure is not null || _open < Connections || _spares is not [Spare spare, ..])
                return null;
            _spares.Remove(spare);
            _open--;
            spare.Taken.SetResult();
            return spare.Stream;
        }
    }

    /// <summary>Makes DotNext's connection attempts fail at once, until the voter responds to a ping again.</summary>
    public void Fail(string reason)
    {
        lock (_gate)
        {
            _failure = reason;
            Signal();
        }
    }

    public bool IsPingLateBy(TimeSpan time) => idleEnd() is null
        && environment.Time.GetElapsedTime(Volatile.Read(ref _lastResponse)) >= PingInterval + time
        && environment.Time.GetElapsedTime(Volatile.Read(ref _resumedAt)) >= time;

    /// <summary>Records that DotNext has started a request to this voter.</summary>
    public void Requested() => Volatile.Write(ref _supportedAt, 0);

    /// <summary>Records that the voter granted a vote or responded to replication.</summary>
    public void Supported() => Volatile.Write(ref _supportedAt, environment.Time.GetTimestamp());

    /// <summary>Whether the voter supported DotNext's last request at least this long ago.</summary>
    public bool HasWaitedFor(TimeSpan time) =>
        Volatile.Read(ref _supportedAt) is not 0 and var at && environment.Time.GetElapsedTime(at) >= time;

    private async Task KeepConnectionAsync(CancellationToken stopping)
    {
        while (!stopping.IsCancellationRequested)
        {
            Stream? stream = null;
            try
            {
                gate.ThrowIfSuspended();
                stream = await environment.Channel.OpenAsync(voter, stopping);
                _cannotOpen = false;
                await environment.StartOnNetwork(() => PingUntilTakenAsync(stream, stopping));
            }
            catch (Exception e)
            {
                if (stream is null)
                    _cannotOpen = true;

                // Each layer of the connection has its own exceptions, and all of them mean that the link is down.
                Fail(e is EndOfStreamException ? "it closed the connection" : e.Message);
                await Task.WhenAny(Task.Delay(2 * options.RetryDelay, environment.Time, stopping));
            }
        }
    }

    private async Task PingUntilTakenAsync(Stream stream, CancellationToken stopping)
    {
        var spare = new Spare(stream);
        bool isCounted = false;
        try
        {
            do
            {
                TimeSpan roundTrip = await PingAsync(stream, stopping);
                Offer(spare, roundTrip, isNew: !isCounted);
                isCounted = true;
                await UntilNextPingAsync(spare, stopping);
            }
            while (TryReclaim(spare));
        }
        catch
        {
            lock (_gate)
                _open -= isCounted ? 1 : 0;
            await stream.DisposeAsync();
            throw;
        }
    }

    private async Task UntilNextPingAsync(Spare spare, CancellationToken stopping)
    {
        if (idleEnd() is not { } idle)
        {
            await Task.WhenAny(spare.Taken.Task, Task.Delay(PingInterval, environment.Ticks, stopping));
            return;
        }

        Task interval = Task.Delay(IdlePingInterval, environment.Ticks, stopping);
        await Task.WhenAny(spare.Taken.Task, idle, interval);
        Volatile.Write(ref _resumedAt, environment.Time.GetTimestamp());
    }

    private async Task<TimeSpan> PingAsync(Stream stream, CancellationToken stopping)
    {
        stopping.ThrowIfCancellationRequested();
        gate.ThrowIfSuspended();
        using var abort = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        long start = environment.Time.GetTimestamp();
        Task exchange = ExchangeAsync(stream, abort.Token);
        for (int step = 0; step < TimeoutSteps; step++)
        {
            if (await exchange.EndsWithinAsync(PingTimeout / TimeoutSteps, environment.Ticks))
            {
                await exchange;
                return environment.Time.GetElapsedTime(start);
            }
        }

        await abort.CancelAsync();
        await Task.WhenAny(exchange);
        throw new IOException(
            $"no response within {PingTimeout.TotalMilliseconds} ms; if the round trip is longer, raise "
            + "metadata.election.max.ms above it");
    }

    private static async Task ExchangeAsync(Stream stream, CancellationToken cancellation)
    {
        await stream.WriteAsync(VoterWire.Ping, cancellation);
        await stream.FlushAsync(cancellation);
        await stream.ReadExactlyAsync(new byte[VoterWire.ResponseSize], cancellation);
    }

    private void Offer(Spare spare, TimeSpan roundTrip, bool isNew)
    {
        lock (_gate)
        {
            if (_roundTrips.Count == Samples)
                _roundTrips.Dequeue();
            _roundTrips.Enqueue(roundTrip);
            _spares.Add(spare);
            _open += isNew ? 1 : 0;
            _failure = null;
            Volatile.Write(ref _lastResponse, environment.Time.GetTimestamp());
            Signal();
        }
    }

    private bool TryReclaim(Spare spare)
    {
        lock (_gate)
            return _spares.Remove(spare);
    }

    private void Signal()
    {
        _changed.SetResult();
        _changed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
    }

    private sealed class Spare(Stream stream)
    {
        public Stream Stream => stream;

        public TaskCompletionSource Taken { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
