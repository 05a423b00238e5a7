using Broker.Server.Timing;

namespace Broker.Server.Transactions;

/// <summary>
/// The state of a transactional id that so far only the leader has in memory. A successor does not need it, so it is
/// written at its deadline, unless another record of the id replaces it first. Use under the coordinator's lock.
/// </summary>
internal sealed class DeferredState(TransactionState state, Action<DeferredState> due) : Deadline
{
    public TransactionState State { get; set; } = state;

    public bool IsArmed { get; set; }

    protected internal override void Expired() => due(this);
}
