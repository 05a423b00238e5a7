using Broker.Model;
using Broker.Storage;

namespace Broker.Replication;

// Each replica evicts uploaded segments by itself, without an entry (decision 0044). A checkpoint comes first, so that
// after a crash the replica never lacks both a segment and the manifest that replaces it.
internal sealed partial class GroupOwner
{
    private bool _isEvicting;

    /// <inheritdoc cref="Replica.Evict"/>
    public void Evict(long olderThan, long maxBytes, Offset uploaded, Action<Offset> evicting)
    {
        if (_stopped || _isEvicting
            || Log.Log.EvictionCut(olderThan, maxBytes, uploaded, LogStarts.EvictionLimit) is not { } cut)
        {
            return;
        }

        _isEvicting = true;
        _ = EvictAfterAsync(TakeCheckpoint(), Log.Applied, cut, evicting);
    }

    public void DeleteExpired(Offset before, Func<PartitionId, Offset?> keepFrom)
    {
        if (!_stopped)
            LogStarts.Expire(Offset.Min(before, keepFrom(Id) ?? before));
    }

    private async Task EvictAfterAsync(Task? checkpoint, LogIndex applied, Epoch cut, Action<Offset> evicting)
    {
        try
        {
            await (checkpoint ?? Task.CompletedTask);
        }
        catch (StorageException)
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
