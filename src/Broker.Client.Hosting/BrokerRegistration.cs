using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;

namespace Broker.Client.Hosting;

/// <summary>Registers a singleton <see cref="BrokerClient"/>, which connects on first use.</summary>
public static class BrokerRegistration
{
    /// <summary>Adds a client for a comma-separated list of <c>host:port</c>.</summary>
    public static BrokerBuilder AddBroker(this IServiceCollection services, string bootstrapServers) =>
        services.AddBroker(ClientOptions.For(bootstrapServers));

    /// <summary>Adds a client. Unless the options have a logger factory, it uses the host's.</summary>
    public static BrokerBuilder AddBroker(this IServiceCollection services, ClientOptions options) =>
        Add(services, new(() => options, () => new(), _ => new()));

    /// <summary>
    /// Binds <see cref="ClientOptions"/> from a section, and other options from its subsections <c>Producer</c>,
    /// <c>Consumer</c>, <c>Handlers:GROUP</c> and <c>Queues:GROUP</c>. An unknown key is an error.
    /// Callbacks run after binding.
    /// </summary>
    [RequiresUnreferencedCode(OptionSource.UsesReflection)]
    [RequiresDynamicCode(OptionSource.UsesReflection)]
    public static BrokerBuilder AddBroker(
        this IServiceCollection services, IConfiguration section, Func<ClientOptions, ClientOptions>? configure = null)
    {
        OptionSource bound = OptionSource.From(section);
        return Add(services, configure is null ? bound : bound with { Client = () => configure(bound.Client()) });
    }

    /// <summary>Checks that the cluster responds within the timeout (default 5 s) and that all handlers work.</summary>
    public static IHealthChecksBuilder AddBroker(
        this IHealthChecksBuilder checks,
        string name = "broker",
        HealthStatus? failureStatus = null,
        IEnumerable<string>? tags = null,
        TimeSpan? timeout = null)
    {
        return checks.Add(new HealthCheckRegistration(name, Create, failureStatus, tags));

        IHealthCheck Create(IServiceProvider services) => new BrokerHealthCheck(
            services.GetRequiredService<BrokerClient>(),
            services.GetServices<HandlerStatus>(),
            services.GetServices<IProblemSource>(),
            timeout ?? TimeSpan.FromSeconds(5));
    }

    private static BrokerBuilder Add(IServiceCollection services, OptionSource source)
    {
        if (services.Any(service => service.ServiceType == typeof(BrokerClient) && !service.IsKeyedService))
            throw new InvalidOperationException("a BrokerClient is already registered; call AddBroker only once");

        services.AddSingleton(provider =>
        {
            ClientOptions options = source.Client();
            return options with { LoggerFactory = options.LoggerFactory ?? provider.GetService<ILoggerFactory>() };
        });
        services.AddSingleton(provider => BrokerClient.Create(provider.GetRequiredService<ClientOptions>()));
        return new BrokerBuilder(services, source);
    }
}
