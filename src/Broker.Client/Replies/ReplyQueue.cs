using System.Collections.Concurrent;
using System.Text;
using Broker.Client.Administration;
using Broker.Protocol;
using Broker.Protocol.Admin.Replies;
using Broker.Protocol.Records;

namespace Broker.Client.Replies;

/// <summary>Reads one requester's temporary queue, and passes each reply to its request. Thread-safe.</summary>
internal sealed class ReplyQueue<TReply>(BrokerClient client, ISerde<TReply> serde) : IAsyncDisposable
{
    private const string NotCreated = "the reply queue can't be created";

    /// <summary>Half of the queue's expiry, so a queue that was used within this time still exists.</summary>
    private static readonly TimeSpan TrustedFor = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan RecheckWait = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan CloseTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan ReadRetryPause = TimeSpan.FromSeconds(1);

    private readonly ConcurrentDictionary<string, Request> _waiting = [];
    private readonly ReplyQueueRequest _queue = new(Guid.NewGuid());
    private readonly CancellationTokenSource _closed = new();
    private readonly Lock _gate = new();
    private Task<string>? _opening;
    private long _usedAt;

    // Only the one opening in progress, and then the disposal, change these.
    private IQueueConsumer<byte[], TReply>? _consumer;
    private string? _name;
    private Task _reading = Task.CompletedTask;

    private TimeProvider Clock => client.Options.Clock;

    /// <summary>Returns the queue's name. It creates the queue at first, and again if it has expired.</summary>
    public async Task<string> OpenAsync()
    {
        Task<string> opening;
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_closed.IsCancellationRequested, typeof(IBrokerRequester<,>));
            bool isUsable = _opening is { IsCompleted: false } || (_opening is { IsCompletedSuccessfully: true }
                && Clock.GetElapsedTime(_usedAt) < TrustedFor);
            opening = isUsable ? _opening! : _opening = Task.Run(CreateAsync).Observed();
        }

        // A queue that has been read almost always still exists, so a slow metadata leader must not delay requests.
        if (!opening.IsCompleted && _name is { } known && _consumer is { IsMember: true })
        {
            await ((Task)opening.WaitAsync(RecheckWait, Clock)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!opening.IsCompleted)
                return known;
        }

        return await opening.ConfigureAwait(false);
    }

    /// <summary>Call it before <see cref="OpenAsync"/>, and call <see cref="Forget"/> afterwards.</summary>
    public Task<TReply> Expect(string id) => (_waiting[id] = new(Clock.GetTimestamp())).Task;

    public void Forget(string id)
    {
        if (_waiting.TryRemove(id, out Request? request))
            _ = request.Task.Exception;
    }

    public async ValueTask DisposeAsync()
    {
        Task? opening;
        lock (_gate)
        {
            if (_closed.IsCancellationRequested)
                return;
            _ = _closed.CancelAsync();
            opening = _opening;
        }

        FailAll(new ObjectDisposedException(typeof(IBrokerRequester<,>).FullName));
        if (opening is null)
            return;

        // If the cluster is unavailable, the queue expires.
        using CancellationTokenSource limit = new(CloseTimeout, Clock);
        await DeleteAsync(opening, limit.Token).Observed().WaitAsync(limit.Token)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    // The disposal does not cancel it, because the creation could then overtake the deletion.
    private async Task<string> CreateAsync()
    {
        long startedAt = Clock.GetTimestamp();
        ReplyQueueResponse queue = await client.AdminClient.Operations
            .RunAsync(ReplyOperations.Open, _queue, NotCreated, default).ConfigureAwait(false);
        NoteUse(startedAt);
        if (_consumer is null || queue.Changed)
        {
            await StopReadingAsync().ConfigureAwait(false);
            QueueConsumerOptions options = new() { GroupId = queue.Name, IsolateLastDelivery = false };
            _consumer = client.CreateQueueConsumer<byte[], TReply>(options, values: serde);
            _consumer.Subscribe(queue.Name);
            _reading = ReadAsync(_consumer);
        }

        return _name = queue.Name;
    }

    private async Task DeleteAsync(Task opening, CancellationToken token)
    {
        await opening.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await StopReadingAsync().ConfigureAwait(false);
        await client.AdminClient.Operations.TryRunAsync(ReplyOperations.Close, _queue, "the reply queue stays", token)
            .ConfigureAwait(false);
    }

    private async Task StopReadingAsync()
    {
        if (_consumer is not null)
            await _consumer.DisposeAsync().ConfigureAwait(false);
        await _reading.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Ends when the consumer is disposed.</summary>
    private async Task ReadAsync(IQueueConsumer<byte[], TReply> consumer)
    {
        while (true)
        {
            try
            {
                await foreach (var replies in consumer.ReadBatchesAsync(maxRecords: 500).ConfigureAwait(false))
                {
                    foreach (QueueRecord<byte[], TReply> reply in replies)
                        Complete(reply);
                }

                return;
            }
            catch (Exception e) when (e is RequestException or ProtocolException or UnreachableException or IOException)
            {
                FailAll(e);
                await Task.Delay(ReadRetryPause, Clock, _closed.Token).ConfigureAwait(false);
            }
        }
    }

    /// <summary>A reply that is late or repeated has no request, and is dropped.</summary>
    private void Complete(QueueRecord<byte[], TReply> reply)
    {
        if (reply.Headers.Find(QueueHeaders.CorrelationId) is { } id
            && _waiting.TryGetValue(Encoding.UTF8.GetString(id), out Request? request))
        {
            NoteUse(request.StartedAt);
            Exception? error = reply.Headers.Find(QueueHeaders.ReplyError) is { } cause
                ? new RemoteHandlerException(Encoding.UTF8.GetString(cause))
                : reply.Error;
            _ = error is null ? request.TrySetResult(reply.Value) : request.TrySetException(error);
        }

        reply.Accept();
    }

    /// <param name="after">When a request started. Its response can be old, if the process was paused.</param>
    private void NoteUse(long after)
    {
        lock (_gate)
            _usedAt = Math.Max(_usedAt, after);
    }

    private void FailAll(Exception error)
    {
        foreach (Request request in _waiting.Values)
            request.TrySetException(error);
    }

    private sealed class Request(long startedAt)
        : TaskCompletionSource<TReply>(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public long StartedAt => startedAt;
    }
}
