using Broker.Model;
using Broker.Raft;

namespace Broker.Replication;

/// <summary>The callers that wait for a leadership transfer. OWNER only.</summary>
internal sealed class PendingTransfers
{
    private readonly List<TaskCompletionSource<bool>> _waiting = [];

    public bool IsEmpty => _waiting.Count == 0;

    public void Add(TaskCompletionSource<bool> transfer) => _waiting.Add(transfer);

    /// <summary>Completes them once this replica has lost leadership or abandoned the transfer.</summary>
    public void Advance(RaftCore core)
    {
        if (_waiting.Count == 0 || (core.Role == RaftRole.Leader && core.TransferTarget != BrokerId.None))
            return;

        CompleteAll(core.Role != RaftRole.Leader);
    }

    public void CompleteAll(bool hasSteppedDown)
    {
        foreach (TaskCompletionSource<bool> transfer in _waiting)
            transfer.TrySetResult(hasSteppedDown);
        _waiting.Clear();
    }
}
