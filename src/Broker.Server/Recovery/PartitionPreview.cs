using Broker.Model;

namespace Broker.Server.Recovery;

/// <summary>What a recovery will do with a partition, according to one survivor.</summary>
/// <param name="Topic">The topic's name.</param>
/// <param name="Partition">The partition's index.</param>
/// <param name="Replicas">The replicas before the loss.</param>
/// <param name="Surviving">The survivors that have a replica. If none does, the partition restarts empty.</param>
/// <param name="MinInSyncReplicas">The replicas that acks=all will need.</param>
internal sealed record PartitionPreview(
    string Topic,
    int Partition,
    IReadOnlyList<BrokerId> Replicas,
    IReadOnlyList<BrokerId> Surviving,
    int MinInSyncReplicas);
