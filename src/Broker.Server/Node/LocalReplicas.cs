using Broker.Metadata;
using Broker.Model;
using Broker.Raft;
using Broker.Replication;
using Broker.Server.Partitions;
using Broker.Server.Reconciliation;

namespace Broker.Server.Node;

/// <summary>Starts, stops and deletes this broker's replicas, in the replica host and in the data directory.</summary>
internal sealed class LocalReplicas(
    ReplicaHost host, NodeStorage storage, IReplicaMachines machines, Action<PartitionId, Exception> quarantine)
    : ILocalReplicas
{
    public IReadOnlyList<PartitionId> OnDisk() => storage.Partitions();

    public async Task<IPartitionReplica> StartAsync(
        ReplicaAssignment assignment, Partition partition, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        var spec = new ReplicaSpec
        {
            Id = assignment.Id,
            Voters = VoterSet.Of(assignment.Voters.AsSpan()),
            Directory = storage.DirectoryOf(assignment.Id, out bool exists),
            HasDirectory = exists,
            Log = ReplicaPort.OptionsOf(assignment.Settings),
            CampaignAtOnce = assignment.IsPreferred,
            Abstains = assignment.LostItsPast,
            IsOnlyReplica = assignment.IsOnlyReplica,
            IsCoordinator = InternalTopics.IsInternal(assignment.Topic),
            IsRelaxed = assignment.Settings.IsRelaxed,
        };
        Replica replica = await host.StartAsync(spec, machines.MachineOf(assignment, partition));
        return new ReplicaPort(replica, partition);
    }

    public void CompleteStartup() => host.CompleteStartup();

    public bool TryQuarantine(PartitionId id, Exception failure)
    {
        if (!host.CanIsolate(failure))
            return false;

        quarantine(id, failure);
        return true;
    }

    public Task StopAsync(PartitionId id) => StopAsync(id, delete: false);

    public async Task DeleteAsync(PartitionId id)
    {
        await StopAsync(id, delete: true);
        storage.Delete(id);
    }

    public void ForgetTopics(Predicate<TopicId> isDeleted) => host.ForgetTopics(isDeleted);

    public void Forget(IReadOnlyCollection<PartitionId> deleted) => host.Forget(deleted);

    // The loss of the log is recorded durably before the deletion, so files that survive it or reappear are not
    // trusted.
    public async Task RemoveAsync(PartitionId id)
    {
        await StopAsync(id, delete: false);
        await host.ForgetLogAsync(id);
        storage.Delete(id);
    }

    public Task<string> SetAsideAsync(PartitionId id) => Task.FromResult(storage.SetAside(id));

    private async Task StopAsync(PartitionId id, bool delete)
    {
        await host.StopAsync(id, delete);
        try
        {
            machines.Ended(id);
        }
        catch (Exception failure) when (host.CanIsolate(failure))
        {
            quarantine(id, failure);
        }
    }
}
