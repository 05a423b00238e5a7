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

        foreach (TaskCompletionSource<bool> transfer in _waiting)
            transfer.TrySetResult(core.Role != RaftRole.Leader);
        _waiting.Clear();
    }
}
