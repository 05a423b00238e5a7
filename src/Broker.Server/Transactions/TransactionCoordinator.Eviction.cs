using Broker.Protocol;
using Broker.Server.Budgets;
using Broker.Server.Transactions.Eviction;
using Broker.Server.Transactions.Log;
using Broker.Server.Transactions.Verifying;

namespace Broker.Server.Transactions;

// Deletes the ids of old checkpoints, and lets partitions drop their producers (docs/design/coordinators.md).
internal sealed partial class TransactionCoordinator
{
    private const int MaxEvictionBatchBytes = 512 << 10;

    private readonly FreedIds _freed = new();

    /// <summary>The committed states, also on a follower.</summary>
    public TransactionState[] Stored()
    {
        lock (_gate)
            return [.. _table.All];
    }

    /// <summary>Starts to delete the ids that still have these states, and returns them.</summary>
    public IReadOnlyList<string> Evict(IEnumerable<TransactionState> states)
    {
        string[] ids = [];
        _partition.Guard(
            chosen =>
            {
                lock (_gate)
                    ids = Check() == ErrorCode.None ? Delete(chosen.Where(IsUnchanged)) : [];
            },
            states);
        return ids;
    }

    /// <summary>
    /// Whether partitions may drop the id's producer once its transaction has ended. They then recognize neither a
    /// repeated marker nor a deposed coordinator. So the next transaction does not overlap this one, and its markers
    /// and verifications need a read barrier.
    /// </summary>
    public bool IsSingleUse(string id)
    {
        lock (_gate)
            return IsSingleUse(id, Current(id));
    }

    /// <summary>Returns a verification only if this replica still leads after it.</summary>
    public async Task<VerificationReply> ConfirmAsync(Task<VerificationReply> verification)
    {
        VerificationReply reply = await verification;
        ErrorCode error = (ErrorCode)reply.Error == ErrorCode.None ? await ConfirmAsync() : ErrorCode.None;
        return error == ErrorCode.None ? reply : VerificationReply.Refuse(error);
    }

    private static bool IsSingleUse(string id, TransactionState? state) =>
        state is not { IsReused: true } && CheckpointId.Parse(id) is not null;

    // The markers of a single-use id have no number, so they could end the next transaction.
    private bool MayOverlap(string id) => !IsSingleUse(id);

    private bool IsUnchanged(TransactionState state) =>
        ReferenceEquals(Current(state.Id), state) && !_underway.Contains(state.Id);

    /// <summary>
    /// If the budget would refuse a new id, starts to delete older ones of its job. The new id then needs no space, so
    /// a job continues even if it outruns the <see cref="IdEvictor"/>, or if others have filled the budget.
    /// </summary>
    private bool ReplacesOlderIds(string id)
    {
        if (_budget.AllowsId(id))
            return false;
        if (CheckpointId.Parse(id) is not { Job: var job })
            return false;

        // Its older ids may be gone already. Half of the reserve stays for other applications.
        StateBudget budget = _resources.Budgets.TransactionalIds;
        return DeletesOlderIds(job) || (budget.Used - budget.Limit < budget.Limit / 10 && _freed.TryTake(job));
    }

    private bool DeletesOlderIds(string job)
    {
        TransactionState[] own = [.. _table.All.Where(
            state => state.Id.StartsWith(job, StringComparison.Ordinal) && CheckpointId.Parse(state.Id)?.Job == job)];

        // A small application has not filled the budget, and its numbers may name running instances.
        if (own.Length < _table.All.Count / 32)
            return false;
        List<TransactionState> older = EvictionPlan.Superseded(own);
        return Delete(older.Where(IsUnchanged).Take(1 + (older.Count / 16))).Length > 0;
    }

    private string[] Delete(IEnumerable<TransactionState> states)
    {
        string[] ids = [.. states.Select(state => state.Id)];
        if (ids.Length == 0)
            return ids;

        int perBatch = (int)Math.Max(1, MaxEvictionBatchBytes / ids.Max(TransactionBudget.SizeOf));
        foreach (TransactionRecord[] tombstones in ids.Select(id => new TransactionRecord(id, null)).Chunk(perBatch))
            Propose(tombstones, _ => { });
        return ids;
    }
}
