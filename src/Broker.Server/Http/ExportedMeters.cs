using OpenTelemetry.Metrics;

namespace Broker.Server.Http;

/// <summary>The meters that both Prometheus and OTLP export.</summary>
internal static class ExportedMeters
{
    /// <summary>Leaves headroom over metrics.max.series for topics and groups that come and go.</summary>
    private const int SeriesCapacity = 10_000;

    /// <summary>The HTTP API uses the SDK, whose series would be labelled by whatever callers send.</summary>
    private const string SdkMeter = "Broker.Client";

    public static MeterProviderBuilder AddBrokerMeters(this MeterProviderBuilder builder) => builder
        .AddMeter("Broker.*", "System.Runtime")
        .AddView(instrument => instrument.Meter.Name == SdkMeter ? MetricStreamConfiguration.Drop : null)
        .AddView("broker.topic.*", new MetricStreamConfiguration { CardinalityLimit = SeriesCapacity })
        .AddView("broker.group.lag", new MetricStreamConfiguration { CardinalityLimit = SeriesCapacity });
}
