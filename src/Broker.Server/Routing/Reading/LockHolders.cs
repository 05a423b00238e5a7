using Broker.Metadata;
using Broker.Server.Routing.Calls;

namespace Broker.Server.Routing.Reading;

/// <summary>This broker's sessions that have received records with session locks. Thread-safe.</summary>
internal sealed class LockHolders
{
    private static readonly TimeSpan LeaderCheckInterval = TimeSpan.FromMilliseconds(250);

    private readonly Dictionary<Guid, LockHolder> _holders = [];
    private bool _isWatching;

    public LockHolder? Find(Guid id)
    {
        lock (_holders)
            return _holders.GetValueOrDefault(id);
    }

    /// <summary>Until it is removed, the holder claims its locks from each new leader.</summary>
    public void Add(LockHolder holder, LeaderCalls leaders)
    {
        lock (_holders)
        {
            _holders[holder.Id] = holder;
            if (_isWatching)
                return;
            _isWatching = true;
        }

        _ = WatchAsync(leaders);
    }

    public void Remove(LockHolder holder)
    {
        lock (_holders)
            _holders.Remove(holder.Id);
    }

    private async Task WatchAsync(LeaderCalls leaders)
    {
        while (!leaders.Stopping.IsCancellationRequested)
        {
            LockHolder[] holders;
            lock (_holders)
            {
                (holders, _isWatching) = ([.. _holders.Values], _holders.Count > 0);
                if (!_isWatching)
                    return;
            }

            if (leaders.Cluster.Image.Level >= FeatureLevel.QueueSemantics)
                Array.ForEach(holders, static holder => holder.ClaimLocks());
            await Task.Delay(LeaderCheckInterval, leaders.Deadlines.Time, CancellationToken.None);
        }
    }
}
