using Aspire.Hosting.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Broker.Aspire.Tests;

internal static class TestAppHost
{
    /// <summary>No telemetry, version check or probe of Docker.</summary>
    public static readonly string[] Offline =
    [
        "ASPIRE_DASHBOARD_TELEMETRY_OPTOUT=true", "ASPIRE_VERSION_CHECK_DISABLED=true",
        "ASPIRE_CONTAINER_RUNTIME=podman",
    ];

    /// <summary>An offline app host without a dashboard.</summary>
    public static IDistributedApplicationTestingBuilder Create(params string[] arguments)
    {
        IDistributedApplicationTestingBuilder builder = DistributedApplicationTestingBuilder.Create(
            [.. Offline, .. arguments]);

        // Health checks fail while brokers start, each time with a stack trace.
        builder.Services.AddLogging(logs => logs
            .AddFilter("Microsoft.Extensions.Diagnostics", LogLevel.None).AddFilter("Polly", LogLevel.None));
        return builder;
    }
}
