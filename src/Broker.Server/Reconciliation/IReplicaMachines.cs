using Broker.Model;
using Broker.Replication;
using Broker.Server.Partitions;

namespace Broker.Server.Reconciliation;

/// <summary>Supplies the state machines of replicas whose entries mean more than those of a plain partition.</summary>
internal interface IReplicaMachines
{
    /// <summary>Called before the replica opens. Returns the partition itself if it needs no further state.</summary>
    IReplicaStateMachine MachineOf(ReplicaAssignment assignment, Partition partition);

    /// <summary>The replica has been stopped.</summary>
    void Ended(PartitionId id);
}
