using Broker.Model;

namespace Broker.Client.Queues.Consuming;

/// <summary>
/// The partitions of a share session. Requests visit only the active ones: each of the others is in the broker's
/// session, is due, and has nothing to acknowledge, renew or claim. Guarded by the state's lock.
/// </summary>
internal sealed class SessionPartitions
{
    private readonly Dictionary<(TopicId Topic, int Index), SessionPartition> _all = [];
    private readonly List<SessionPartition> _active = [];

    // Replaced and never changed, so that requests in flight can keep them. Null when outdated.
    private TopicPartition[]? _names;
    private SessionPartition[]? _inSession;
    private Dictionary<(TopicId, int), SessionPartition>? _byKey;

    public IReadOnlyCollection<SessionPartition> Values => _all.Values;

    /// <summary>A partition may become active during the enumeration.</summary>
    public IEnumerable<SessionPartition> Active
    {
        get
        {
            for (int i = 0; i < _active.Count; i++)
                yield return _active[i];
        }
    }

    public TopicPartition[] Names => _names ??= [.. _all.Values.Select(each => each.Name)];

    public SessionPartition[] InSession => _inSession ??= [.. _all.Values.Where(each => each.IsInSession)];

    /// <summary>A snapshot of <see cref="InSession"/>, which needs no lock.</summary>
    public IReadOnlyDictionary<(TopicId, int), SessionPartition> InSessionByKey =>
        _byKey ??= InSession.ToDictionary(each => each.Key);

    public SessionPartition? Find((TopicId, int) key) => _all.GetValueOrDefault(key);

    /// <summary>Replaces the one with the same key. Remove a partition from its former session first.</summary>
    public void Put(SessionPartition partition)
    {
        if (Find(partition.Key) is { } replaced)
            Detach(replaced);
        (_all[partition.Key], partition.Owner, _names) = (partition, this, null);
        Activate(partition);
        OnSessionChanged();
    }

    public void Activate(SessionPartition partition)
    {
        if (partition.IsActive)
            return;
        partition.IsActive = true;
        _active.Add(partition);
    }

    public void OnSessionChanged() => (_inSession, _byKey) = (null, null);

    /// <summary>Maintains the locks, removes the partitions that have left, and deactivates the idle ones.</summary>
    /// <param name="lastFetchAt">A partition stays active until a fetch has followed its backoff.</param>
    public void Maintain(long now, long lastFetchAt)
    {
        foreach (SessionPartition partition in Active)
            partition.Maintain(now);
        foreach (SessionPartition partition in _active)
        {
            partition.IsActive = !partition.IsIdle || partition.NotBefore > lastFetchAt;
            if (partition is not { IsWanted: false, IsInSession: false, Held.Count: 0 })
                continue;
            _all.Remove(partition.Key);
            (partition.Owner, partition.IsActive, _names) = (null, false, null);
        }

        _active.RemoveAll(static each => !each.IsActive);
    }

    private void Detach(SessionPartition partition)
    {
        _active.Remove(partition);
        (partition.Owner, partition.IsActive) = (null, false);
    }
}
