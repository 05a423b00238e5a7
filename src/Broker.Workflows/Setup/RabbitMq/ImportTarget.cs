using Broker.Model.Acls;
using Broker.Protocol.Admin.Exchanges;

namespace Broker.Workflows.Setup.RabbitMq;

/// <summary>What a translation depends on in the cluster. The defaults are those of a new one.</summary>
internal sealed record ImportTarget
{
    /// <summary>The virtual hosts whose default queue type is quorum.</summary>
    public HashSet<string> QuorumHosts { get; init; } = [];

    /// <summary>Whether the user may not change default queue types.</summary>
    public bool HasFixedTypes { get; init; }

    /// <summary>Whether the user may not create policies, so that their values are copied into the queues.</summary>
    public bool CopiesPolicies { get; init; }

    /// <summary>The file's queues that exist with copied values, by identity.</summary>
    public Dictionary<string, QueueDefinition> Imported { get; init; } = [];

    /// <summary>By virtual host, the file's queues that another protocol has created. Read for permissions.</summary>
    public ILookup<string, string>? NativeQueues { get; init; }

    /// <summary>Empty unless the file has permissions.</summary>
    public IReadOnlyList<AclBinding> Acls { get; init; } = [];
}
