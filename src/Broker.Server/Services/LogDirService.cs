using Broker.Metadata;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Server.Configuration.Live;
using Broker.Server.Controller;
using Broker.Server.Partitions;
using Broker.Server.Security;

namespace Broker.Server.Services;

/// <summary>Describes this broker's log directory, and checks assignments to it. Thread-safe.</summary>
internal sealed class LogDirService(
    IClusterView cluster, IPartitions partitions, string path, Func<DiskSpace> measure, Authorizer authorizer)
{
    /// <param name="wanted">Null for all. Partitions that are not hosted here or not visible are omitted.</param>
    public (ErrorCode Error, LogDir? Directory) Describe(CallContext call, IEnumerable<TopicPartition>? wanted)
    {
        if (authorizer.Denies(call, AclOperation.Describe, Resource.Cluster))
            return (ErrorCode.ClusterAuthorizationFailed, null);

        ClusterImage image = cluster.Image;
        IEnumerable<IPartition> hosted = wanted?.Distinct()
            .Select(each => partitions.Find(new(image.FindTopic(each.Topic)?.Id ?? TopicId.Empty, each.Partition)))
            .OfType<IPartition>() ?? partitions.All();
        ILookup<string, (int, long)> replicas = hosted
            .Where(each => image.FindTopic(each.Id.Topic) is { } topic && authorizer.CanSeeTopic(call, topic.Name))
            .ToLookup(each => image.FindTopic(each.Id.Topic)!.Name, each => (each.Id.Index, each.SizeInBytes));
        return (ErrorCode.None, new LogDir(path, !image.TakesReplicas(cluster.Self), measure(), replicas));
    }

    /// <summary>Succeeds for the replicas that are or will be in the directory. Of repeats, the last counts.</summary>
    public Dictionary<TopicPartition, ErrorCode> Assign(
        CallContext call, IEnumerable<(TopicPartition Partition, string Path)> assignments)
    {
        bool isDenied = authorizer.Denies(call, AclOperation.Alter, Resource.Cluster);
        ClusterImage image = cluster.Image;
        Dictionary<TopicPartition, ErrorCode> results = [];
        foreach ((TopicPartition partition, string directory) in assignments)
        {
            results[partition] = isDenied ? ErrorCode.ClusterAuthorizationFailed
                : !CordonConfig.IsSameDirectory(directory, path) ? ErrorCode.LogDirNotFound
                : !image.TakesReplicas(cluster.Self) ? ErrorCode.InvalidReplicaAssignment
                : FindAssignment(image, partition);
        }

        return results;
    }

    private ErrorCode FindAssignment(ClusterImage image, TopicPartition name) =>
        image.FindTopic(name.Topic)?.Partitions.ElementAtOrDefault(name.Partition) is not { } partition
            ? ErrorCode.UnknownTopicOrPartition
        : partition.Replicas.Contains(cluster.Self) || partition.Target.Contains(cluster.Self) ? ErrorCode.None
        : ErrorCode.ReplicaNotAvailable;

    /// <param name="Replicas">By topic name.</param>
    public sealed record LogDir(
        string Path, bool IsCordoned, DiskSpace Space, ILookup<string, (int Index, long Bytes)> Replicas);
}
