using Aspire.Hosting.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Broker.Aspire.Tests;

internal static class TestAppHost
{
    /// <summary>An app host without a dashboard, telemetry, a version check or a probe of Docker.</summary>
    public static IDistributedApplicationTestingBuilder Create(params string[] arguments)
    {
        IDistributedApplicationTestingBuilder builder = DistributedApplicationTestingBuilder.Create(
        [
            "ASPIRE_DASHBOARD_TELEMETRY_OPTOUT=true", "ASPIRE_VERSION_CHECK_DISABLED=true",
            "ASPIRE_CONTAINER_RUNTIME=podman", .. arguments,
        ]);

        // Health checks fail while brokers start, each time with a stack trace.
        builder.Services.AddLogging(logs => logs
            .AddFilter("Microsoft.Extensions.Diagnostics", LogLevel.None).AddFilter("Polly", LogLevel.None));
        return builder;
    }
}
