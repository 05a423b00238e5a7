namespace Broker.Client.Aspire;

/// <summary>Chooses what is registered beside a client.</summary>
public sealed record BrokerClientSettings
{
    /// <summary>Omits the health check.</summary>
    public bool DisableHealthChecks { get; init; }

    /// <summary>Does not subscribe OpenTelemetry to the activity source, which all clients share.</summary>
    public bool DisableTracing { get; init; }

    /// <summary>Does not subscribe OpenTelemetry to the meter, which all clients share.</summary>
    public bool DisableMetrics { get; init; }
}
