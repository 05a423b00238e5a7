using OpenTelemetry.Metrics;

namespace Broker.Server.Http;

/// <summary>The meters that both Prometheus and OTLP export.</summary>
internal static class ExportedMeters
{
    /// <summary>The HTTP API uses the SDK, whose series would be labelled by whatever callers send.</summary>
    private const string SdkMeter = "Broker.Client";

    public static MeterProviderBuilder AddBrokerMeters(this MeterProviderBuilder builder, bool isOtlp = false)
    {
        // The provider creates the relay before it subscribes to any instrument, and disposes it.
        var relay = new Lazy<SeriesRelay>(() => new SeriesRelay(restartsCounters: isOtlp));
        return builder
            .AddMeter("Broker.*", "System.Runtime")
            .AddInstrumentation(() => relay.Value)
            .AddView(instrument =>
                instrument.Meter.Name == SdkMeter ? MetricStreamConfiguration.Drop : relay.Value.ViewOf(instrument));
    }
}
