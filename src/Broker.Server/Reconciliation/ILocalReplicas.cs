using Broker.Model;
using Broker.Server.Partitions;

namespace Broker.Server.Reconciliation;

/// <summary>This broker's running replicas and their data directories.</summary>
internal interface ILocalReplicas
{
    /// <summary>The partitions that have a directory here, running or not, in order.</summary>
    IReadOnlyList<PartitionId> OnDisk();

    /// <summary>Opens and recovers the log. Completes when the replica has joined its group.</summary>
    Task<IPartitionReplica> StartAsync(
        ReplicaAssignment assignment, Partition partition, CancellationToken cancellation);

    /// <summary>Reports that each assigned replica has started or failed to. Only the first call counts.</summary>
    void CompleteStartup();

    /// <summary>Quarantines a replica that is not running. False if the exception must end the broker.</summary>
    bool TryQuarantine(PartitionId id, Exception failure);

    Task StopAsync(PartitionId id);

    /// <summary>Deletes a stopped replica's data. Allowed only after the deletion of its topic is committed.</summary>
    Task DeleteAsync(PartitionId id);

    /// <summary>Drops the votes of deleted topics. Their data must have been deleted.</summary>
    void ForgetTopics(Predicate<TopicId> isDeleted);

    /// <summary>Like <see cref="ForgetTopics"/>, without a search of all votes.</summary>
    void Forget(IReadOnlyCollection<PartitionId> deleted);

    /// <summary>
    /// Deletes a replica's data after its reassignment to other brokers is committed. The votes are kept: if the
    /// partition returns, this broker is the same Raft member, with a lost log.
    /// </summary>
    Task RemoveAsync(PartitionId id);

    /// <summary>Moves a stopped replica's data aside without deleting it, and returns the new path.</summary>
    Task<string> SetAsideAsync(PartitionId id);
}
