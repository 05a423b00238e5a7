using Broker.Model;
using Broker.Raft;
using Broker.Storage;

namespace Broker.Replication;

// Each replica evicts uploaded segments by itself, without an entry (docs/design/object-storage.md). A checkpoint comes
// first, so that after a crash the replica never lacks both a segment and the manifest that replaces it.
internal sealed partial class GroupOwner
{
    /// <summary>How long a follower that makes no progress, or is installing a snapshot, delays an eviction.</summary>
    private static readonly TimeSpan EvictionDelay = TimeSpan.FromSeconds(5);

    private bool _isEvicting;
    private long? _snapshotServedAt;

    /// <inheritdoc cref="Replica.Evict"/>
    public void Evict(long olderThan, long maxBytes, Offset uploaded, Action<Offset> evicting)
    {
        if (_stopped || _isEvicting
            || Log.Log.EvictionCut(olderThan, maxBytes, uploaded, EvictionLimit()) is not { } cut)
        {
            return;
        }

        _isEvicting = true;
        _ = EvictAfterAsync(TakeCheckpoint(), Log.Applied, cut, evicting);
    }

    public void DeleteExpired(Offset before, Func<PartitionId, Offset?> keepFrom, Action<Offset, Offset>? deleted)
    {
        if (!_stopped)
            LogStarts.Expire(Offset.Min(before, keepFrom(Id) ?? before), deleted);
    }

    // A leader keeps what a follower is copying, or that follower would need one snapshot after another. It keeps
    // nothing for one that is down or stalled: a snapshot is cheap, while the leader's disk would fill.
    private LogIndex EvictionLimit()
    {
        LogIndex limit = LogIndex.Min(_core.PersistedIndex, Log.Applied);
        if (_core.Role != RaftRole.Leader || IsAsleep)
            return limit;

        int delay = _context.Options.InTicks(EvictionDelay);
        foreach (BrokerId member in _core.Configuration.Members)
        {
            if (member != _context.Self && Loop.Beats.IsHeard(member) && _core.Progress(member) is { } progress
                && (_core.Now - progress.AdvancedAt <= delay
                    || (_core.Now - _snapshotServedAt <= delay && !_room.RefusesRecords)))
            {
                limit = LogIndex.Min(limit, progress.Match);
            }
        }

        return limit;
    }

    private async Task EvictAfterAsync(Task? checkpoint, LogIndex applied, Epoch cut, Action<Offset> evicting)
    {
        try
        {
            await (checkpoint ?? Task.CompletedTask);
        }
        catch (Exception failure) when (failure is StorageException or IOException)
        {
            // Nothing is evicted without the checkpoint, and the caller tries again.
        }

        Replica.Tell(_ =>
        {
            _isEvicting = false;
            if (_stopped || !Log.Log.IsCheckpointed(applied))
                return;

            evicting(cut.FirstOffset);
            Log.Log.SetLogStart(cut.FirstIndex, Log.Log.DeletedBelow);
            Log.RequestMaintenance();
        });
    }
}
