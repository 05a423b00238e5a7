namespace Broker.Server.Transactions;

/// <summary>The requests that wait for the state of a transactional id to change. Not thread-safe.</summary>
internal sealed class Settlements
{
    private readonly SortedDictionary<string, TaskCompletionSource> _awaited = new(StringComparer.Ordinal);

    public Task Of(string id)
    {
        if (!_awaited.TryGetValue(id, out TaskCompletionSource? settled))
            _awaited.Add(id, settled = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
        return settled.Task;
    }

    public void Settled(string id)
    {
        if (_awaited.Remove(id, out TaskCompletionSource? settled))
            settled.SetResult();
    }

    /// <summary>Wakes all waiters when the coordinator resigns. They check again, and get its error.</summary>
    public void End()
    {
        foreach (TaskCompletionSource settled in _awaited.Values)
            settled.SetResult();
        _awaited.Clear();
    }
}
