using System.Collections.Concurrent;
using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Replication;
using Broker.Server.Controller;
using Broker.Server.Coordination;
using Broker.Server.Partitions;
using Broker.Server.Reconciliation;
using Broker.Server.Timing;
using Broker.Server.Transactions.Eviction;
using Broker.Server.Transactions.Log;
using Broker.Server.Transactions.Verifying;

namespace Broker.Server.Transactions;

/// <summary>
/// This broker's transaction coordinators, one per local replica of __transaction_state. Thread-safe.
/// </summary>
internal sealed class TransactionCoordinators(IClusterView cluster, TransactionResources resources)
{
    /// <summary>
    /// How long a request waits for the previous transaction to end. Shorter than the peer call's timeout.
    /// </summary>
    internal static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(1500);

    // Enumerate only to sort, because hash order is not deterministic.
    private readonly ConcurrentDictionary<PartitionId, TransactionCoordinator> _coordinators = new();
    private readonly IdEvictor _evictor = new(cluster, resources);

    public BackupPause Pause => resources.Pause;

    /// <summary>Returns the coordinators in partition order.</summary>
    public IReadOnlyList<TransactionCoordinator> All() => [.. _coordinators.Values.OrderBy(each => each.Id)];

    /// <summary>
    /// Finds an id's coordinator, if this broker has a replica of its partition. The coordinator itself checks that it
    /// is the leader.
    /// </summary>
    public ErrorCode Find(string id, out TransactionCoordinator? coordinator)
    {
        coordinator = null;
        if (cluster.Image.FindTopic(InternalTopics.TransactionState) is { } topic)
        {
            _coordinators.TryGetValue(
                new PartitionId(topic.Id, KeyPartitions.Of(id, topic.Partitions.Count)), out coordinator);
        }

        return coordinator is null ? ErrorCode.NotCoordinator : ErrorCode.None;
    }

    public TransactionCoordinator? Find(PartitionId id) => _coordinators.GetValueOrDefault(id);

    /// <summary>Deletes the transactional ids that have been unused for the expiration period.</summary>
    /// <param name="deleted">Called once for each deleted id.</param>
    public void Expire(TimeSpan expiration, Action deleted)
    {
        long now = resources.Time.ExpiryNow();
        foreach (TransactionCoordinator coordinator in All())
            coordinator.Expire(now - (long)expiration.TotalMilliseconds, deleted);
    }

    /// <summary>Deletes the ids of old checkpoints if their budget needs the space. One caller at a time.</summary>
    public void Evict() => _evictor.Step(All);

    /// <summary>Handles the verification request of a local or remote partition leader.</summary>
    public async Task<VerificationReply> VerifyAsync(VerificationRequest ask)
    {
        ErrorCode error = Find(ask.Id, out TransactionCoordinator? coordinator);
        if (coordinator is null)
            return VerificationReply.Refuse(error);

        (var producer, var partition) = (new ProducerId(ask.Producer), new TopicPartition(ask.Topic, ask.Partition));
        bool isSingleUse = coordinator.IsSingleUse(ask.Id);
        if (!ask.Joins && !isSingleUse)
            return coordinator.Verify(ask.Id, producer, ask.Epoch, partition);

        Task<VerificationReply> answer = ask.Joins
            ? coordinator.AdmitAsync(ask.Id, producer, ask.Epoch, partition)
            : Task.FromResult(coordinator.Verify(ask.Id, producer, ask.Epoch, partition));
        if (isSingleUse)
            answer = coordinator.ConfirmAsync(answer);
        return await answer.WithinAsync(Patience, resources.Time, CancellationToken.None)
            ? await answer
            : VerificationReply.Refuse(ErrorCode.ConcurrentTransactions);
    }

    public IReplicaStateMachine MachineOf(ReplicaAssignment assignment, Partition partition)
    {
        Ended(assignment.Id);
        var coordinator = new TransactionCoordinator(partition, resources);
        _coordinators[assignment.Id] = coordinator;
        return new CoordinatorReplica<TransactionRecord>(partition, coordinator);
    }

    public void Ended(PartitionId id)
    {
        if (_coordinators.TryRemove(id, out TransactionCoordinator? coordinator))
            coordinator.Close();
    }
}
