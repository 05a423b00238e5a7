using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Runtime.ExceptionServices;
using Broker.Replication;
using Broker.Server.Network.Frames;
using Broker.Server.Security.Sasl;
using Broker.Server.Services;
using Broker.Server.Timing;
using Microsoft.Extensions.Logging;

namespace Broker.Server.Network;

/// <summary>
/// One client's requests and responses, independent of the socket, so that a simulated client can use it too.
/// <para>Requests start in order. One whose API overlaps (such as Produce after its append, or a waiting Fetch) lets
/// the next one start; any other must finish first. Responses are returned in request order.</para>
/// <para>It has two callers: one starts requests, one at a time, and the other takes the responses.</para>
/// </summary>
internal sealed class ClientSession : IDisposable
{
    private readonly IRequestDispatcher _dispatcher;
    private readonly SessionLimits _limits;
    private readonly ILogger _logger;
    private readonly CancellationTokenSource _closed = new();
    private readonly Lock _gate = new();
    private readonly Queue<BegunRequest> _begun = new();
    private readonly List<(short Api, Action End)> _waits = [];
    private readonly Wake _roomForRequest = new();
    private readonly Wake _nextIsFinished = new();
    private long _finishedBytes;
    private int _inFlight;
    private bool _isEnded;

    public ClientSession(IRequestDispatcher dispatcher, ClientIdentity client, SessionLimits limits, ILogger logger)
    {
        _dispatcher = dispatcher;
        _limits = limits;
        _logger = logger;
        Client = client;
    }

    /// <summary>Replaced when the client authenticates.</summary>
    public ClientIdentity Client { get; set; }

    /// <summary>Sends a TCP acknowledgement for the received bytes without waiting for a response.</summary>
    public Action AcknowledgeNow { get; init; } = static () => { };

    /// <summary>Cancelled when the session ends, to stop waits such as a fetch's long poll.</summary>
    public CancellationToken Closed => _closed.Token;

    /// <summary>Whether the client identified itself as the .NET SDK.</summary>
    public bool IsOfSdk { get; set; }

    /// <summary>The name and version of the client library, if it sent them.</summary>
    internal string? Software { get; set; }

    /// <summary>The client id of the latest request.</summary>
    internal string? ClientId { get; set; }

    internal ConnectionMute Mute { get; } = new();

    internal LeaderSearch LeaderSearch { get; } = new();

    internal MetadataRefresh MetadataRefresh { get; } = new();

    internal DroppedBrokers DroppedBrokers { get; } = new();

    internal MisroutedPartitions Misrouted { get; } = new();

    /// <summary>Null on a listener without SASL.</summary>
    internal SaslSession? Sasl { get; set; }

    public bool IsIdle => InFlight == 0;

    /// <summary>The requests that have started and whose responses have not been sent.</summary>
    public int InFlight => Volatile.Read(ref _inFlight);

    /// <summary>Waits until all earlier requests have finished.</summary>
    public Task UntilNextAsync(RequestFrame request) => WaitAsync(request, forOutcomes: true);

    /// <summary>
    /// Waits until this request cannot overtake an earlier one: each has finished or is <see cref="Placed"/>.
    /// </summary>
    public Task UntilInOrderAsync(RequestFrame request) => WaitAsync(request, forOutcomes: false);

    /// <summary>Declares that later requests can no longer overtake this one, although it has not finished.</summary>
    public void Placed(RequestFrame request)
    {
        lock (_gate)
        {
            if (_begun.FirstOrDefault(begun => begun.Frame == request) is { } placed)
                placed.IsPlaced = true;
            WakeWaiting();
        }
    }

    /// <summary>
    /// Registers a long poll. <paramref name="end"/> is called when a request of another API arrives, because its
    /// response would be blocked behind the poll. If one has already arrived, it is called at once.
    /// </summary>
    public void BeginWait(short api, Action end)
    {
        AcknowledgeNow();
        lock (_gate)
        {
            _waits.Add((api, end));
            if (_begun.SkipWhile(begun => begun.Api != api || begun.IsFinished).All(begun => begun.Api == api))
                return;
        }

        end();
    }

    public void EndWait(short api, Action end)
    {
        lock (_gate)
            _waits.Remove((api, end));
    }

    /// <summary>Whether the session has ended and every response has been taken.</summary>
    public bool IsOver
    {
        get
        {
            lock (_gate)
                return _isEnded && _begun.Count == 0;
        }
    }

    private bool HasRoom => InFlight < (_dispatcher.AllowsPipelining ? _limits.MaxInFlight : 1)
        && Interlocked.Read(ref _finishedBytes) < _limits.MaxResponseBytes;

    /// <summary>Starts a request and takes ownership of its frame. Completes when the next request may start.</summary>
    [AsyncMethodBuilder(typeof(PooledTaskBuilder))]
    public async ValueTask BeginAsync(RequestFrame frame)
    {
        if (Mute.RemainingMs > 0)
            await Mute.WaitAsync(Closed);
        var begun = new BegunRequest(frame);
        (short Api, Action End)[] waits;
        lock (_gate)
        {
            if (_isEnded)
            {
                frame.Release();
                return;
            }

            Interlocked.Increment(ref _inFlight);
            _begun.Enqueue(begun);
            waits = _waits.Count == 0 ? [] : [.. _waits];
        }

        foreach ((short api, Action end) in waits)
        {
            if (api != frame.ApiKey)
                end();
        }

        bool overlaps = _dispatcher.Overlaps(frame.ApiKey);
        Task handling = HandleAsync(begun, frame);
        if (!overlaps)
            await handling;

        while (!HasRoom && !_closed.IsCancellationRequested)
            await _roomForRequest.WaitAsync();

        // Waiting here too leaves the next request in the socket, where it holds no memory of the broker.
        if (Mute.RemainingMs > 0)
            await Mute.WaitAsync(Closed);
    }

    /// <summary>Waits until every response is sent or dropped. Only for the caller that begins requests.</summary>
    internal async Task UntilIdleAsync()
    {
        while (!IsIdle)
            await _roomForRequest.WaitAsync();
    }

    /// <summary>Accepts no further requests. Those in flight still get their responses.</summary>
    public void End()
    {
        lock (_gate)
            _isEnded = true;

        try
        {
            _closed.Cancel();
        }
        catch (ObjectDisposedException)
        {
            // Already disposed: a timeout or a memory eviction can race with the end of the connection.
        }

        _roomForRequest.Set();
        _nextIsFinished.Set();
    }

    /// <summary>
    /// Returns the next response in order, which the caller owns until <see cref="Sent"/>; null if there are no more.
    /// </summary>
    /// <exception cref="ClientLostException">The next request failed: the connection must be closed.</exception>
    [AsyncMethodBuilder(typeof(PooledTaskBuilder<>))]
    public async ValueTask<ResponseFrame?> NextAsync()
    {
        while (true)
        {
            if (TryNext(true, out ResponseFrame? response, out bool isOver) || isOver)
                return response;

            await _nextIsFinished.WaitAsync();
        }
    }

    /// <summary>Takes the next response if it is complete. A failure is left to <see cref="NextAsync"/>.</summary>
    public bool TryNext([NotNullWhen(true)] out ResponseFrame? response) => TryNext(false, out response, out _);

    /// <summary>Releases a response that has been sent or dropped.</summary>
    public void Sent(ResponseFrame response)
    {
        Interlocked.Add(ref _finishedBytes, -response.Length);
        response.Release();
        Done();
    }

    public void Dispose() => _closed.Dispose();

    private bool TryNext(bool tellsFailure, [NotNullWhen(true)] out ResponseFrame? response, out bool isOver)
    {
        while (true)
        {
            BegunRequest? next;
            lock (_gate)
            {
                isOver = _isEnded && _begun.Count == 0;
                if (!_begun.TryPeek(out next) || !next.IsFinished || (next.Failure is not null && !tellsFailure))
                {
                    response = null;
                    return false;
                }

                _begun.Dequeue();
            }

            response = next.Response;
            if (response is not null)
                return true;

            Done();
            if (next.Failure is not null)
                ExceptionDispatchInfo.Throw(next.Failure);
        }
    }

    // Call under the lock.
    private void WakeWaiting()
    {
        bool isKnown = true;
        foreach (BegunRequest begun in _begun)
        {
            if (isKnown || !begun.WaitsForOutcomes)
                begun.Turn?.TrySetResult();
            if (!begun.IsFinished && !begun.IsPlaced)
                return;

            isKnown &= begun.IsFinished;
        }
    }

    private Task WaitAsync(RequestFrame request, bool forOutcomes)
    {
        lock (_gate)
        {
            if (_begun.FirstOrDefault(begun => begun.Frame == request) is not { } waiting)
                return Task.CompletedTask;

            waiting.WaitsForOutcomes = forOutcomes;
            waiting.Turn = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            WakeWaiting();
            return waiting.Turn.Task;
        }
    }

    private async Task HandleAsync(BegunRequest begun, RequestFrame frame)
    {
        short key = frame.ApiKey;
        try
        {
            begun.Response = await _dispatcher.HandleAsync(this, frame);
        }
        catch (ClientLostException lost)
        {
            begun.Failure = lost;
        }
        catch (OperationCanceledException cancelled) when (Closed.IsCancellationRequested)
        {
            begun.Failure = new ClientLostException("the connection closed during a request", cancelled);
        }
        catch (Exception failed)
        {
            NetworkLog.RequestFailed(_logger, key, Client.Address, failed);
            begun.Failure = new ClientLostException($"a request of API {key} failed");
        }

        if (begun.Response is { } response)
            Interlocked.Add(ref _finishedBytes, response.Length);

        bool isNext;
        lock (_gate)
        {
            begun.IsFinished = true;
            isNext = _begun.Peek() == begun;
            WakeWaiting();
        }

        if (isNext)
            _nextIsFinished.Set();
    }

    private void Done()
    {
        Interlocked.Decrement(ref _inFlight);
        _roomForRequest.Set();
    }

    /// <summary>
    /// A request's position in the response order. Once it has finished, the session's lock guards it.
    /// </summary>
    private sealed class BegunRequest(RequestFrame frame)
    {
        public RequestFrame Frame { get; } = frame;

        public short Api { get; } = frame.ApiKey;

        /// <summary>Completes when the request's wait for earlier ones is over. Null unless it has waited.</summary>
        public TaskCompletionSource? Turn { get; set; }

        public bool WaitsForOutcomes { get; set; }

        public bool IsPlaced { get; set; }

        public bool IsFinished { get; set; }

        public ResponseFrame? Response { get; set; }

        public ClientLostException? Failure { get; set; }
    }
}
