namespace Broker.Server.Transactions.Eviction;

/// <summary>
/// Counts the deleted ids of each job, whose places its new ids may take in a full budget. Every replica counts, so a
/// failover loses nothing. Not thread-safe.
/// </summary>
internal sealed class FreedIds
{
    private const int MaxJobs = 256;
    private const int MaxJobLength = 249;
    private const int MaxPerJob = 1024;

    private readonly Dictionary<string, int> _counts = new(StringComparer.Ordinal);

    public void Add(string id)
    {
        if (CheckpointId.Parse(id) is not { Job: { Length: <= MaxJobLength } job })
            return;
        if (_counts.Count >= MaxJobs && !_counts.ContainsKey(job))
            _counts.Clear();
        _counts[job] = Math.Min(MaxPerJob, _counts.GetValueOrDefault(job) + 1);
    }

    public bool TryTake(string job)
    {
        if (!_counts.Remove(job, out int count))
            return false;
        if (count > 1)
            _counts[job] = count - 1;
        return true;
    }
}
