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
using Broker.Server.Transactions.Log;
using Broker.Server.Transactions.Verifying;

namespace Broker.Server.Transactions;

/// <summary>The transaction coordinators of this broker: one for each replica of __transaction_state. Any
/// thread.</summary>
internal sealed class TransactionCoordinators(IClusterView cluster, TransactionResources resources)
{
    /// <summary>For the end of the transaction before. Brokers that ask give up a little later.</summary>
    internal static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(1500);

    // Never enumerated but to be sorted: its order is a hash's.
    private readonly ConcurrentDictionary<PartitionId, TransactionCoordinator> _coordinators = new();

    public CommitPause Pause => resources.Pause;

    /// <summary>In the order of their partitions.</summary>
    public IReadOnlyList<TransactionCoordinator> All() => [.. _coordinators.Values.OrderBy(each => each.Id)];

    /// <summary>The coordinator of an id, if this broker has a replica of its partition; whether it leads, it says
    /// itself.</summary>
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

    /// <summary>Lets go what was not used for too long.</summary>
    public void Expire(TimeSpan expiration)
    {
        long now = resources.Time.ExpiryNow();
        foreach (TransactionCoordinator coordinator in All())
            coordinator.Expire(now - (long)expiration.TotalMilliseconds);
    }

    /// <summary>What a partition's leader on any broker is told of an id that is coordinated here.</summary>
    public async Task<VerificationReply> VerifyAsync(VerificationAsk ask)
    {
        ErrorCode error = Find(ask.Id, out TransactionCoordinator? coordinator);
        if (coordinator is null)
            return VerificationReply.Refuse(error);

        (var producer, var partition) = (new ProducerId(ask.Producer), new TopicPartition(ask.Topic, ask.Partition));
        if (!ask.Joins)
            return coordinator.Verify(ask.Id, producer, ask.Epoch, partition);

        Task<VerificationReply> answer = coordinator.AdmitAsync(ask.Id, producer, ask.Epoch, partition);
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
