using Broker.Model;

namespace Broker.Metadata;

/// <summary>The first entry of a cluster's metadata log.</summary>
internal static class Bootstrap
{
    public static MetadataRecord[] Records(ClusterId cluster, int level) => level >= FeatureLevel.DefaultReplication
        ? [new ClusterCreated(cluster, level), new ReplicationDefaultSet(Factor: 3)]
        : [new ClusterCreated(cluster, level)];
}
