namespace Broker.Server.Transactions;

/// <summary>The requests that wait for the state of a transactional id to change. No locks.</summary>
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

    /// <summary>Nobody here will say any more; who waits asks again, and hears why.</summary>
    public void End()
    {
        foreach (TaskCompletionSource settled in _awaited.Values)
            settled.SetResult();
        _awaited.Clear();
    }
}
