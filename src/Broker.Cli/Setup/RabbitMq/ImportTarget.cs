using Broker.Metadata;
using Broker.Metadata.Exchanges;
using Broker.Model.Acls;
using Broker.Protocol.Admin.Exchanges;

namespace Broker.Cli.Setup.RabbitMq;

/// <summary>What a translation depends on in the cluster. The defaults are those of a new one.</summary>
internal sealed record ImportTarget
{
    /// <summary>The feature level, as far as a listing shows it.</summary>
    public int Level { get; private init; } = FeatureLevel.Newest;

    /// <summary>The virtual hosts whose default queue type is quorum.</summary>
    public HashSet<string> QuorumHosts { get; private init; } = [];

    /// <summary>Why default queue types cannot be changed; null if they can.</summary>
    public string? FixedTypes { get; private init; }

    /// <summary>Why the values of policies are copied into the queues; null if policies are created.</summary>
    public string? Copying { get; init; }

    /// <summary>The file's queues that exist with copied values, by identity.</summary>
    public Dictionary<string, QueueDefinition> Imported { get; init; } = [];

    public QueueTopics Topics { get; init; } = new();

    /// <summary>Empty unless the file has permissions.</summary>
    public IReadOnlyList<AclBinding> Acls { get; init; } = [];

    public static async Task<ImportTarget> ReadAsync(ClusterState cluster)
    {
        TopologyDefinitions all = await cluster.TopologyAsync();
        int level = all.Policies is null ? FeatureLevel.Exchanges
            : all.VirtualHosts.All(each => each.DefaultQueueType is null) ? FeatureLevel.Policies
            : FeatureLevel.DefaultQueueTypes;
        return new()
        {
            Level = level,
            QuorumHosts =
                [.. all.VirtualHosts.Where(at => at.DefaultQueueType == DeclarationRules.Quorum).Select(at => at.Name)],
            FixedTypes = level < FeatureLevel.DefaultQueueTypes ? "that needs feature level 13"
                : await cluster.AllowsAsync(AclOperation.Alter) ? null
                : "that needs Alter on the cluster",
        };
    }
}
