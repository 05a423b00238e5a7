using Broker.Replication;

namespace Broker.Server.Network;

/// <summary>
/// Ends the access of all clients on every protocol, while the broker stays in its cluster. Only a new
/// <c>BrokerNode</c> serves clients again. Thread-safe.
/// </summary>
/// <param name="canClose">False adds nothing to the listeners and requests.</param>
internal sealed class ClientAccess(bool canClose)
{
    private static readonly TimeSpan MetadataSilence = TimeSpan.FromMilliseconds(500);

    private readonly Lock _gate = new();
    private readonly CancellationTokenSource _closing = new();
    private readonly CancellationTokenSource _closed = new();
    private readonly List<Task> _listeners = [];
    private volatile Task? _announcement;
    private Task? _closure;
    private volatile string? _reason;

    /// <summary>Why clients are refused; null while they are not.</summary>
    public string? Reason => _reason;

    /// <summary>Once it is cancelled, no response may be sent any more.</summary>
    public CancellationToken Closed => canClose ? _closed.Token : default;

    /// <summary>Null until access is about to end. It completes once the listeners close.</summary>
    public Task? Announced => _announcement is null
        ? null
        : Waiting.FirstAsync(new TaskCompletionSource().Task.OrCancelledAsync(_closing.Token));

    /// <summary>Closes the listeners of the other protocols, and waits for their requests.</summary>
    public Func<Task> StopOthers { private get; set; } = static () => Task.CompletedTask;

    /// <summary>Makes a listener also stop when access ends.</summary>
    /// <param name="listen">Completes once its connections are closed.</param>
    public Func<CancellationToken, Task> Guard(Func<CancellationToken, Task> listen) => !canClose ? listen
        : async stop =>
        {
            using var either = CancellationTokenSource.CreateLinkedTokenSource(stop, _closing.Token);
            Task listening;
            lock (_gate)
                _listeners.Add(listening = listen(either.Token));
            await listening;

            // A background task that ends early counts as a failure.
            if (_closing.IsCancellationRequested)
                await new TaskCompletionSource().Task.OrCancelledAsync(stop);
        };

    /// <summary>
    /// Holds metadata requests for a time, until <see cref="CloseAsync(string)"/>. librdkafka 2.15 never returns to
    /// its bootstrap servers if it handles a metadata response just after it has lost its last connection.
    /// </summary>
    public Task AnnounceAsync(TimeProvider time)
    {
        lock (_gate)
            return _announcement ??= Task.Delay(MetadataSilence, time);
    }

    /// <summary>Lets the requests in flight finish. No client gets a response after it has completed.</summary>
    public Task CloseAsync(string reason)
    {
        lock (_gate)
        {
            _reason = reason;
            return _closure ??= CloseAsync();
        }
    }

    private async Task CloseAsync()
    {
        _closing.Cancel();
        await Waiting.FirstAsync(Waiting.AllAsync([StopOthers(), .. _listeners]));
        _closed.Cancel();
    }
}
