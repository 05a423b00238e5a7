using System.Diagnostics.Metrics;
using OpenTelemetry.Metrics;

namespace Broker.Server.Http;

/// <summary>The meters that both Prometheus and OTLP export.</summary>
internal static class ExportedMeters
{
    /// <summary>The HTTP API uses the SDK, whose series would be labelled by whatever callers send.</summary>
    private const string SdkMeter = "Broker.Client";

    /// <summary>OpenTelemetry allocates all series in advance. Its default of 2,000 takes 175 KiB a metric.</summary>
    private const int FewSeries = 256;

    /// <summary>Apart from the broker, these have only labels with a few fixed values.</summary>
    private static readonly string[] SmallFamilies =
    [
        "broker.replication.", "broker.remote.", "broker.backup.", "broker.balancer.", "broker.disk.", "broker.amqp.",
        "broker.exchange.", "broker.transient.", "broker.streams.", "broker.loop", "dotnet.",
        "broker.authentication.", "broker.build.", "broker.caught.up", "broker.clock.", "broker.connections",
        "broker.demoted", "broker.demotions", "broker.group.members.", "broker.group.rebalances", "broker.maintenance",
        "broker.memory.", "broker.metadata.", "broker.partitions.", "broker.peer.authentication.",
        "broker.peer.dropped", "broker.peer.port.", "broker.peer.received", "broker.peer.relayed", "broker.peer.sent",
        "broker.quota.", "broker.ready", "broker.replicas.", "broker.schema.", "broker.state.", "broker.tls.",
        "broker.topics.", "broker.transaction", "broker.standby.",
    ];

    public static MeterProviderBuilder AddBrokerMeters(this MeterProviderBuilder builder, bool isOtlp = false)
    {
        // The provider creates the relay before it subscribes to any instrument, and disposes it.
        var relay = new Lazy<SeriesRelay>(() => new SeriesRelay(restartsCounters: isOtlp));
        return builder
            .AddMeter("Broker.*", "System.Runtime")
            .AddInstrumentation(() => relay.Value)
            .AddView(instrument => instrument.Meter.Name == SdkMeter
                ? MetricStreamConfiguration.Drop
                : relay.Value.ViewOf(instrument) ?? SmallViewOf(instrument));
    }

    private static MetricStreamConfiguration? SmallViewOf(Instrument instrument) =>
        instrument.IsObservable && SmallFamilies.Any(each => instrument.Name.StartsWith(each, StringComparison.Ordinal))
            ? new() { CardinalityLimit = FewSeries }
            : null;
}
