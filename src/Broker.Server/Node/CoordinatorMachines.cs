using Broker.Metadata;
using Broker.Model;
using Broker.Replication;
using Broker.Server.Groups;
using Broker.Server.Partitions;
using Broker.Server.Reconciliation;
using Broker.Server.Transactions;

namespace Broker.Server.Node;

/// <summary>
/// Creates each replica's state machine: a coordinator for the offsets and transaction topics, and share group state
/// for all other topics.
/// </summary>
internal sealed class CoordinatorMachines(
    GroupCoordinators groups, TransactionCoordinators transactions, NodeQueues queues) : IReplicaMachines
{
    public IReplicaStateMachine MachineOf(ReplicaAssignment assignment, Partition partition) =>
        assignment.Topic switch
        {
            InternalTopics.ConsumerOffsets => groups.MachineOf(assignment, partition),
            InternalTopics.TransactionState => transactions.MachineOf(assignment, partition),
            _ => queues.MachineOf(assignment.Topic, partition),
        };

    public void Ended(PartitionId id)
    {
        groups.Ended(id);
        transactions.Ended(id);
        queues.Replicas.Remove(id);
    }
}
