using Broker.Model;
using Broker.Replication;

namespace Broker.Server.Partitions.Producers;

/// <summary>
/// Reads the producer table, which only the group's owner may access, as a proposal that appends nothing.
/// </summary>
internal sealed class ProducersQuery(ProducerTable table) : Proposal
{
    private readonly TaskCompletionSource<ProducersOutcome> _answer =
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    public override int RequiredReplicas => 1;

    public override int Bytes => 0;

    public override bool TakesRoomOfRecords => false;

    public Task<ProducersOutcome> AskAsync(IPartitionReplica replica)
    {
        if (!replica.TryPropose(this))
            _answer.SetResult(new ProducersOutcome(PartitionFault.Busy, []));
        return _answer.Task;
    }

    protected internal override ProposalStep Prepare(in AppendPoint point)
    {
        _answer.SetResult(new ProducersOutcome(PartitionFault.None, table.CommittedState()));
        return ProposalStep.Done;
    }

    protected internal override void Completed(LogIndex index) =>
        throw new InvalidOperationException("Nothing was appended that could be committed.");

    // A follower rejects every proposal. That callback also runs on the owner, so it may read the table too.
    protected internal override void Failed(ProposalFailure failure) => _answer.SetResult(
        failure == ProposalFailure.NotLeader
            ? new ProducersOutcome(PartitionFault.None, table.CommittedState())
            : new ProducersOutcome(PartitionFault.NotLeader, []));
}
