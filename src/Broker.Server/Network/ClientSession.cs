using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using Broker.Server.Network.Frames;
using Broker.Server.Security.Sasl;
using Broker.Server.Services;
using Broker.Server.Timing;
using Microsoft.Extensions.Logging;

namespace Broker.Server.Network;

/// <summary>
/// One client's requests and responses, without the socket that they travel on; a simulated client drives the same.
/// <para>Order: requests begin one after another. One whose API overlaps (Produce after its append, Fetch while it
/// waits)
/// lets the next begin; any other is finished first. Responses come out in the order of their requests.</para>
/// <para>Two callers: one that begins requests, one at a time, and one that takes responses.</para>
/// </summary>
public sealed class ClientSession : IDisposable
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

    /// <summary>Lets the client's network know what has been received, before an answer does.</summary>
    public Action AcknowledgeNow { get; init; } = static () => { };

    /// <summary>Ends waits that nobody is interested in any more: a fetch's for records.</summary>
    public CancellationToken Closed => _closed.Token;

    /// <summary>Whether the client identified itself as the .NET SDK.</summary>
    public bool IsOfSdk { get; set; }

    /// <summary>The name and version of the client library, if it sent them.</summary>
    internal string? Software { get; set; }

    /// <summary>That of the latest request.</summary>
    internal string? ClientId { get; set; }

    internal ConnectionMute Mute { get; } = new();

    internal LeaderSearch LeaderSearch { get; } = new();

    /// <summary>Null on a listener without SASL.</summary>
    internal SaslSession? Sasl { get; set; }

    public bool IsIdle => InFlight == 0;

    /// <summary>Requests that have come and are not answered yet.</summary>
    public int InFlight => Volatile.Read(ref _inFlight);

    /// <summary>Waits until the outcome is known of all that was asked before this request.</summary>
    public Task UntilNextAsync(RequestFrame request) => WaitAsync(request, forOutcomes: true);

    /// <summary>Waits until this request can't overtake any that was asked before it.</summary>
    public Task UntilInOrderAsync(RequestFrame request) => WaitAsync(request, forOutcomes: false);

    /// <summary>Those behind this request can't overtake it any more, although its outcome is not known.</summary>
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
    /// A request waits for something to happen. It is told to end that when one of another API comes, whose answer
    /// would have to wait, too; at once if there is one already.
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

    /// <summary>Nothing begins any more, and every answer has been taken.</summary>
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

    /// <summary>Begins a request, whose frame it takes over; done when the next one may begin.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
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

    /// <summary>No more requests will begin; the responses of those that did still come.</summary>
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
            // Over already: the connection's clock and the watch over memory may come when it has just ended.
        }

        _roomForRequest.Set();
        _nextIsFinished.Set();
    }

    /// <summary>
    /// The next response in order, the caller's until <see cref="Sent"/>; null when there are no more.
    /// </summary>
    /// <exception cref="ClientLostException">The next request cannot be answered: the connection is to be
    /// closed.</exception>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<ResponseFrame?> NextAsync()
    {
        while (true)
        {
            if (TryNext(true, out ResponseFrame? response, out bool isOver) || isOver)
                return response;

            await _nextIsFinished.WaitAsync();
        }
    }

    /// <summary>The next response if it is finished already; what failed is left to <see cref="NextAsync"/>.</summary>
    public bool TryNext([NotNullWhen(true)] out ResponseFrame? response) => TryNext(false, out response, out _);

    /// <summary>A response has left, or never will; its memory is given back.</summary>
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
                throw next.Failure;
        }
    }

    // Under the lock.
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
    /// A request's place in the order of responses. Guarded by the session's lock once it is finished.
    /// </summary>
    private sealed class BegunRequest(RequestFrame frame)
    {
        public RequestFrame Frame { get; } = frame;

        public short Api { get; } = frame.ApiKey;

        /// <summary>Ends when it may go on; there only where somebody waits for that.</summary>
        public TaskCompletionSource? Turn { get; set; }

        public bool WaitsForOutcomes { get; set; }

        public bool IsPlaced { get; set; }

        public bool IsFinished { get; set; }

        public ResponseFrame? Response { get; set; }

        public ClientLostException? Failure { get; set; }
    }
}
