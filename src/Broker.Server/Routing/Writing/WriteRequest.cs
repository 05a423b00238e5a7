namespace Broker.Server.Routing.Writing;

/// <summary>The records of one produce call, and their results so far.</summary>
/// <param name="timestamp">For the records without one, in Unix milliseconds.</param>
internal sealed class WriteRequest(IReadOnlyList<OutgoingRecord> records, long timestamp, long deadline)
{
    private readonly ProduceResult[] _results = new ProduceResult[records.Count];
    private readonly TaskCompletionSource<ProduceResult[]> _done =
        new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _left = records.Count;

    public IReadOnlyList<OutgoingRecord> Records => records;

    public long Timestamp => timestamp;

    public long Deadline => deadline;

    public Task<ProduceResult[]> Done => _done.Task;

    public static ProduceResult[] Failed(int records, RouteError error) =>
        [.. Enumerable.Repeat(new ProduceResult(-1, -1, error), records)];

    /// <summary>Once per record. Thread-safe.</summary>
    public void Complete(int index, in ProduceResult result)
    {
        _results[index] = result;
        if (Interlocked.Decrement(ref _left) == 0)
            _done.SetResult(_results);
    }
}

/// <param name="Bytes">The most that it adds to a batch.</param>
internal readonly record struct QueuedRecord(WriteRequest Request, int Index, int Bytes);
