namespace Broker.Client.Health;

/// <summary>How urgent a finding is.</summary>
internal enum HealthSeverity
{
    /// <summary>Informational: the cluster is healthy.</summary>
    Note,

    /// <summary>Everything works, but the next failure may cause an outage.</summary>
    Warning,

    /// <summary>A broker, a partition or the metadata quorum is degraded or unavailable.</summary>
    Error,
}
