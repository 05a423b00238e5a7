using Broker.Metadata;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Server.Controller;
using Broker.Server.Partitions;
using Broker.Server.Security;

namespace Broker.Server.Services;

/// <summary>Reports the disk usage of this broker. Thread-safe.</summary>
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
        return (ErrorCode.None, new LogDir(path, image.IsDraining(cluster.Self), measure(), replicas));
    }

    /// <param name="Replicas">By topic name.</param>
    public sealed record LogDir(
        string Path, bool IsDraining, DiskSpace Space, ILookup<string, (int Index, long Bytes)> Replicas);
}
