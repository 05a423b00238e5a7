using Broker.Server.Timing;

namespace Broker.Server.Transactions;

/// <summary>
/// The state of a transactional id that only the leader has so far. A successor can do without it, so it is written
/// at its deadline, unless another record of the id replaces it first. Under the coordinator's lock.
/// </summary>
internal sealed class DeferredState(TransactionState state, Action<DeferredState> due) : Deadline
{
    public TransactionState State { get; set; } = state;

    public bool IsArmed { get; set; }

    protected internal override void Expired() => due(this);
}
