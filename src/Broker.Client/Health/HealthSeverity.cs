namespace Broker.Client.Health;

/// <summary>How urgent a finding is.</summary>
internal enum HealthSeverity
{
    /// <summary>Informational: the cluster is healthy.</summary>
    Note,

    /// <summary>The brokers serve, but something is lost, exposed or stalled. The cluster is not healthy.</summary>
    Warning,

    /// <summary>A broker, a partition or the metadata quorum is degraded or unavailable.</summary>
    Error,
}
