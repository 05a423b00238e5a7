namespace Broker.Client.Producing;

/// <summary>
/// The records that one handler call has posted. The call succeeds only if they are acknowledged, so that its input is
/// never committed ahead of its output. Thread-safe.
/// </summary>
internal sealed class PostedRecords
{
    private const int MinPruneCount = 1024;

    private static readonly AsyncLocal<PostedRecords?> Ambient = new();

    private readonly Lock _lock = new();
    private readonly List<Posted> _posted = [];
    private int _pruneCount = MinPruneCount;
    private volatile bool _isClosed;

    /// <summary>Null outside a handler call, also in a task that has outlived the call that started it.</summary>
    public static PostedRecords? Current => Ambient.Value is { _isClosed: false } open ? open : null;

    /// <summary>Runs a handler call, waits for its records, and throws the first failure.</summary>
    public static async Task RunAsync(Func<Task> call, CancellationToken token)
    {
        PostedRecords records = Ambient.Value = new();
        try
        {
            await call().ConfigureAwait(false);
        }
        finally
        {
            records._isClosed = true;
        }

        await records.ConfirmAsync(null, token).ConfigureAwait(false);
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
        List<Posted> due;
        lock (_lock)
            due = _posted.FindAll(each => producer is null || each.Producer == producer);
        if (due.Count == 0)
            return;

        await Task.WhenAll(due.GroupBy(each => each.Producer, each => each.Batch)
            .Select(batches => batches.Key.FlushAsync(batches.Distinct(), token))).ConfigureAwait(false);
        lock (_lock)
            _posted.RemoveAll(due.ToHashSet().Contains);

        // A batch that was split has failed if either half has, so only a record's own result counts.
        foreach (Posted each in due)
            await each.Ack.ConfigureAwait(false);
    }

    private readonly record struct Posted(BatchQueues Producer, ProducerBatch Batch, Task Ack);
}
