using Broker.Client.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Broker.Client.Aspire;

/// <summary>Registers a client, its health check and its telemetry from the name of an Aspire resource.</summary>
public static class BrokerClientExtensions
{
    /// <summary>
    /// Adds a client for the servers in <c>ConnectionStrings:NAME</c>, with the options in <c>Aspire:Broker:NAME</c>.
    /// A missing or malformed connection string throws <see cref="InvalidOperationException"/> when the client is
    /// first resolved, so design-time tools can build the host without one.
    /// </summary>
    /// <param name="builder">The service's host.</param>
    /// <param name="name">The name of the resource in the app host.</param>
    /// <param name="configure">Changes the options after binding.</param>
    /// <param name="settings">By default, the health check, tracing and metrics are on.</param>
    public static BrokerBuilder AddBrokerClient(
        this IHostApplicationBuilder builder,
        string name,
        Func<ClientOptions, ClientOptions>? configure = null,
        BrokerClientSettings? settings = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrWhiteSpace(name);
        NamedConnection connection = new(builder.Configuration, name, configure);
        BrokerBuilder broker = builder.Services.AddBroker(connection.CreateSection(), connection.Apply);
        AddMonitoring(builder.Services, settings ?? new(), checks => checks.AddBroker());
        return broker;
    }

    /// <summary>Like <see cref="AddBrokerClient"/>, for one of several clusters. The name is the service key.</summary>
    public static BrokerBuilder AddKeyedBrokerClient(
        this IHostApplicationBuilder builder,
        string name,
        Func<ClientOptions, ClientOptions>? configure = null,
        BrokerClientSettings? settings = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrWhiteSpace(name);
        NamedConnection connection = new(builder.Configuration, name, configure);
        BrokerBuilder broker = builder.Services.AddKeyedBroker(name, connection.CreateSection(), connection.Apply);
        AddMonitoring(builder.Services, settings ?? new(), checks => checks.AddKeyedBroker(name));
        return broker;
    }

    private static void AddMonitoring(
        IServiceCollection services, BrokerClientSettings settings, Action<IHealthChecksBuilder> addCheck)
    {
        if (!settings.DisableHealthChecks)
            addCheck(services.AddHealthChecks());
        if (!settings.DisableTracing)
            services.AddOpenTelemetry().WithTracing(tracing => tracing.AddSource(ClientTelemetry.Name));
        if (!settings.DisableMetrics)
            services.AddOpenTelemetry().WithMetrics(metrics => metrics.AddMeter(ClientTelemetry.Name));
    }
}
