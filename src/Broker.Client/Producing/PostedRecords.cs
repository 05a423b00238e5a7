namespace Broker.Client.Producing;

/// <summary>
/// The records that one handler call has sent. The call succeeds only if they are acknowledged, so that its input is
/// never committed ahead of its output. Thread-safe.
/// </summary>
internal sealed class PostedRecords(CancellationToken callToken)
{
    private const int MinPruneCount = 1024;

    private static readonly AsyncLocal<PostedRecords?> Ambient = new();

    private readonly Lock _lock = new();
    private readonly List<Posted> _posted = [];
    private int _pruneCount = MinPruneCount;
    private volatile bool _isClosed;

    /// <summary>The sends, the posts that wait for space or metadata, and the actions that wait for records.</summary>
    private List<Task>? _pending;

    /// <summary>Null outside a handler call, also in a task that has outlived the call that started it.</summary>
    public static PostedRecords? Current => Ambient.Value is { _isClosed: false } open ? open : null;

    public bool IsRunning => !_isClosed && !callToken.IsCancellationRequested;

    /// <summary>Null unless the handler is exactly-once.</summary>
    public CallOutput? Output { get; private init; }

    /// <summary>Makes the running call wait for a send and fail with it, even if the handler does not.</summary>
    public static T Await<T>(T send)
        where T : Task
    {
        if (!send.IsCompleted)
            _ = Current?.Track(send);
        return send;
    }

    /// <summary>Runs a handler call, waits for its records, and throws the first failure.</summary>
    /// <param name="scope">Is disposed after the call's records are confirmed, and may post more.</param>
    public static async Task RunAsync<TScope>(
        Func<Task> call, TScope scope, CancellationToken token, CallOutput? output = null)
        where TScope : IAsyncDisposable
    {
        PostedRecords records = Ambient.Value = new(token) { Output = output };
        try
        {
            await call().ConfigureAwait(false);
            await records.ConfirmAllAsync().ConfigureAwait(false);
        }
        catch
        {
            await records.WhenPendingEnd().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw;
        }
        finally
        {
            try
            {
                await scope.DisposeAsync().ConfigureAwait(false);
            }
            finally
            {
                records._isClosed = true;
            }
        }

        await records.ConfirmAllAsync().ConfigureAwait(false);
    }

    /// <summary>Makes the call wait for a post that is not admitted yet, even if the handler does not.</summary>
    public Task AddLater(BatchQueues producer, Task<ProducerBatch> admission, Task ack)
    {
        return Track(AddAsync());

        async Task AddAsync() => Add(producer, await admission.ConfigureAwait(false), ack);
    }

    /// <summary>Runs an action once the records so far are acknowledged, and never if one fails.</summary>
    /// <returns>Null, without running it, if there is nothing to wait for.</returns>
    public Task? Defer(Action action)
    {
        lock (_lock)
        {
            if (_isClosed || (_posted.TrueForAll(at => at.Ack.IsCompletedSuccessfully) && WhenPendingEnd().IsCompleted))
                return null;
        }

        return Track(RunLaterAsync());

        async Task RunLaterAsync()
        {
            await WhenStoredAsync().ConfigureAwait(false);
            callToken.ThrowIfCancellationRequested();
            action();
        }
    }

    public void Add(BatchQueues producer, ProducerBatch batch, Task ack)
    {
        lock (_lock)
        {
            _posted.Add(new(producer, batch, ack));
            if (_posted.Count < _pruneCount)
                return;
            _posted.RemoveAll(each => each.Ack.IsCompletedSuccessfully);
            _pruneCount = Math.Max(MinPruneCount, 2 * _posted.Count);
        }
    }

    /// <summary>Waits for the records of one producer, or for null of all. Each failure is thrown only once.</summary>
    public async Task ConfirmAsync(BatchQueues? producer, CancellationToken token)
    {
        List<Posted> due = Find(producer);
        if (due.Count == 0)
            return;

        await FlushAsync(due, token).ConfigureAwait(false);
        lock (_lock)
            _posted.RemoveAll(due.ToHashSet().Contains);

        // A batch that was split has failed if either half has, so only a record's own result counts.
        foreach (Posted each in due)
            await each.Ack.ConfigureAwait(false);
    }

    private static Task FlushAsync(List<Posted> due, CancellationToken token) => Task.WhenAll(
        due.GroupBy(each => each.Producer, each => each.Batch)
            .Select(batches => batches.Key.FlushAsync(batches.Distinct(), token)));

    /// <summary>Waits for the records so far. A failure that it throws still fails the call.</summary>
    private async Task WhenStoredAsync()
    {
        await WhenPendingEnd().ConfigureAwait(false);
        List<Posted> due = Find(null);
        await FlushAsync(due, callToken).ConfigureAwait(false);
        await Task.WhenAll(due.Select(each => each.Ack)).ConfigureAwait(false);
    }

    private async Task ConfirmAllAsync()
    {
        await WhenPendingEnd().ConfigureAwait(false);
        await ConfirmAsync(null, callToken).ConfigureAwait(false);
    }

    private List<Posted> Find(BatchQueues? producer)
    {
        lock (_lock)
            return _posted.FindAll(each => producer is null || each.Producer == producer);
    }

    private Task Track(Task task)
    {
        lock (_lock)
        {
            if ((_pending ??= []) is [.., { IsCompleted: true }])
                _pending.RemoveAll(each => each.IsCompleted);
            _pending.Add(task);
        }

        return task;
    }

    // A send that has already failed is left out, because the handler may have handled its error.
    private Task WhenPendingEnd()
    {
        lock (_lock)
        {
            return _pending is null
                ? Task.CompletedTask
                : Task.WhenAll(_pending.Where(each => !each.IsCompleted)).WaitAsync(callToken);
        }
    }

    private readonly record struct Posted(BatchQueues Producer, ProducerBatch Batch, Task Ack);
}
