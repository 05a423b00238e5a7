using Broker.Protocol.Records;

namespace Broker.Client.Producing;

/// <summary>
/// Collects the failures of one <c>SendBatchAsync</c> call. Its records share batches with those of other calls, so a
/// batch's own result does not say which of them failed. Thread-safe.
/// </summary>
/// <param name="links">At least one element for each record; its contents do not matter.</param>
internal sealed class BatchCall(int[] links)
{
    private readonly Lock _lock = new();
    private List<RecordError>? _invalid;
    private (int Index, Exception Error)? _first;

    /// <summary>For each record, the next one in its batch. The owner of that batch writes and reads it.</summary>
    public int[] Links => links;

    /// <summary>The failure of the earliest record, with every invalid record at its index in the call.</summary>
    public Exception? Error
    {
        get
        {
            lock (_lock)
            {
                return _invalid is not null && _first?.Error is RequestException request
                    ? request.ForCall([.. _invalid.OrderBy(each => each.Index)])
                    : _first?.Error;
            }
        }
    }

    /// <param name="index">The record's position in the call.</param>
    /// <param name="error">Why it failed.</param>
    /// <param name="reason">What the broker found wrong with this record, if anything.</param>
    public void Fail(int index, Exception error, string? reason)
    {
        lock (_lock)
        {
            if (reason is not null)
                (_invalid ??= []).Add(new(index, reason));
            if (_first is not { } first || index < first.Index)
                _first = (index, error);
        }
    }
}
