using Broker.Model;

namespace Broker.Replication;

/// <summary>
/// Delays the deletion and compaction of a replica's segments while a backup reads them. It is best effort: a read can
/// still find its entries gone. A replica has one pin at a time, and a pin has one caller at a time.
/// </summary>
internal sealed class LogPin : IDisposable
{
    private readonly Replica _replica;
    private readonly TaskCompletionSource _released = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Keeps the whole log.</summary>
    public LogPin(Replica replica)
    {
        _replica = replica;
        replica.Pin = this;
        KeepFrom(LogIndex.Zero);
    }

    public Task Released => _released.Task;

    public void KeepFrom(LogIndex index) => _replica.Log.KeptFrom = index;

    public void Dispose()
    {
        if (Released.IsCompleted)
            return;

        _replica.Log.KeptFrom = null;
        _replica.Pin = null;
        _released.SetResult();
        if (_replica.Log.HasSegmentBelowStart)
            _replica.ReclaimDeleted();
    }
}
