using Broker.Protocol;
using Broker.Server.Partitions;
using Broker.Server.Partitions.Transactions;
using Broker.Server.Queues.State;

namespace Broker.Server.Queues;

/// <summary>
/// Adds one member's acknowledgements in one partition to a transaction. They pass the same checks as a transactional
/// batch, and turn locks into holds in the step that appends, so the transaction's marker always follows them.
/// </summary>
internal sealed class TransactionalAcknowledgement(
    SharePartition share, TransactionClaim claim, string member, List<Acknowledgement> acknowledgements)
{
    private TransactionToken _token;
    private ShareWrite? _write;
    private (ErrorCode Code, string? Message) _refusal;

    /// <summary>Completes when the holds are committed. With NOT_LEADER_OR_FOLLOWER, the outcome is unknown.</summary>
    public async Task<(ErrorCode Code, string? Message)> RunAsync()
    {
        (PartitionFault fault, _token) = await share.Store.Partition!.EnterAsync(claim);
        if (fault != PartitionFault.None)
            return ErrorOf(fault);

        _write = new ShareWrite(share.Term, TakeChanges);
        if (!share.Store.Partition!.Replica.TryPropose(_write))
            return ErrorOf(PartitionFault.Busy);
        if (await _write.Committed)
            return default;
        return _refusal.Code == ErrorCode.None ? ErrorOf(PartitionFault.NotLeader) : _refusal;
    }

    private static (ErrorCode Code, string? Message) ErrorOf(PartitionFault fault) => fault switch
    {
        PartitionFault.Busy =>
            (ErrorCode.ConcurrentTransactions, "The partition or the transaction coordinator is busy; try again."),
        PartitionFault.InvalidProducerEpoch =>
            (ErrorCode.InvalidProducerEpoch, "The transaction has timed out, or a newer producer has its id."),
        PartitionFault.NotOfTransaction => (ErrorCode.InvalidTxnState, "The transaction has ended."),
        PartitionFault.UnknownTransaction =>
            (ErrorCode.InvalidProducerIdMapping, "The transactional id has expired, or has another producer id."),
        PartitionFault.OverBudget =>
            (ErrorCode.PolicyViolation, "A memory budget for transactions is full; see `broker cluster health`."),
        _ => (ErrorCode.NotLeaderOrFollower, null),
    };

    private byte[]? TakeChanges()
    {
        byte[]? changes = null;
        PartitionFault fault = share.Store.Partition!.CheckOpen(claim.Producer, claim.Epoch, _token, share.Term);
        _refusal = fault != PartitionFault.None
            ? ErrorOf(fault)
            : share.Hold(member, claim.Producer, acknowledgements, _write!, out changes);
        return changes;
    }
}
