using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using OpenTelemetry;

namespace Orders;

internal static class ServiceDefaults
{
    /// <summary>The name of the connection string, and of the cluster in the app host.</summary>
    public const string Cluster = "events";

    /// <summary>A host that sends its logs, traces and metrics to the Aspire dashboard, if there is one.</summary>
    public static HostApplicationBuilder CreateBuilder()
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration.AddEnvironmentVariables();
        if (builder.Configuration["OTEL_EXPORTER_OTLP_ENDPOINT"] is { Length: > 0 })
            builder.Services.AddOpenTelemetry().UseOtlpExporter();
        return builder;
    }
}
