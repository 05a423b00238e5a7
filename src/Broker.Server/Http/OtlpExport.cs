using Broker.Server.Configuration;
using Microsoft.Extensions.Logging;
using OpenTelemetry;
using OpenTelemetry.Exporter;
using OpenTelemetry.Metrics;
using OpenTelemetry.Resources;

namespace Broker.Server.Http;

/// <summary>Pushes the metrics of this process to an OpenTelemetry collector.</summary>
internal static partial class OtlpExport
{
    private static readonly string[] EndpointVariables =
        ["OTEL_EXPORTER_OTLP_ENDPOINT", "OTEL_EXPORTER_OTLP_METRICS_ENDPOINT"];

    /// <summary>
    /// Exports until the result is disposed. Returns null if neither the options nor OpenTelemetry's environment
    /// variables name an endpoint.
    /// </summary>
    public static IDisposable? Start(BrokerOptions options, ILoggerFactory loggers)
    {
        MetricsOptions metrics = options.Metrics;
        bool isConfigured = metrics.OtlpEndpoint.Length > 0;
        if (!isConfigured && EndpointVariables.Select(Environment.GetEnvironmentVariable).All(string.IsNullOrEmpty))
            return null;

        MeterProviderBuilder builder = Sdk.CreateMeterProviderBuilder().AddBrokerMeters(isOtlp: true).ConfigureResource(
            resource => resource
                .AddService("broker", serviceVersion: ProductVersion.Number, serviceInstanceId: $"{options.Id}")
                .AddEnvironmentVariableDetector());
        if (!isConfigured)
            return builder.AddOtlpExporter().Build();

        var exporter = new LoggingExporter(TargetOf(metrics), loggers.CreateLogger("Broker.Metrics"));
        return builder
            .AddReader(new PeriodicExportingMetricReader(exporter, (int)metrics.OtlpInterval.TotalMilliseconds))
            .Build();
    }

    private static OtlpExporterOptions TargetOf(MetricsOptions metrics)
    {
        var url = new Uri(metrics.OtlpEndpoint);
        bool isGrpc = metrics.OtlpProtocol == "grpc";
        return new OtlpExporterOptions
        {
            Protocol = isGrpc ? OtlpExportProtocol.Grpc : OtlpExportProtocol.HttpProtobuf,
            Endpoint = !isGrpc && url.AbsolutePath == "/" ? new Uri(url, "v1/metrics") : url,
        };
    }

    [LoggerMessage(2801, LogLevel.Warning,
        "Cannot export metrics to {Collector}; retrying. Check metrics.otlp.endpoint and metrics.otlp.protocol.")]
    private static partial void LogFailed(ILogger logger, string collector);

    // The library reports failures only to its event source. This logs one warning per outage.
    private sealed class LoggingExporter(OtlpExporterOptions target, ILogger logger) : OtlpMetricExporter(target)
    {
        private readonly string _collector = target.Endpoint.Authority;
        private ExportResult _last = ExportResult.Success;

        public override ExportResult Export(in Batch<Metric> metrics)
        {
            ExportResult result = base.Export(metrics);
            if (result == ExportResult.Failure && _last == ExportResult.Success)
                LogFailed(logger, _collector);
            return _last = result;
        }
    }
}
