using System.Diagnostics.CodeAnalysis;
using Broker.Client.Hosting.Processing;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Broker.Client.Hosting;

/// <summary>Registers a singleton <see cref="BrokerClient"/> and its interfaces. It connects on first use.</summary>
public static class BrokerRegistration
{
    /// <summary>Adds a client for a comma-separated list of <c>host:port</c>.</summary>
    /// <exception cref="FormatException">The list is empty, or an address is malformed.</exception>
    /// <exception cref="InvalidOperationException">A client is already registered.</exception>
    public static BrokerBuilder AddBroker(this IServiceCollection services, string bootstrapServers) =>
        services.AddBroker(ClientOptions.For(bootstrapServers));

    /// <summary>Adds a client. Unless the options have a logger factory, it uses the host's.</summary>
    /// <exception cref="InvalidOperationException">A client is already registered.</exception>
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
        services.AddSingleton(_ => new ProducerShutdown());
        services.AddHostedService(provider => provider.GetRequiredService<ProducerShutdown>());
        services.AddSingleton(provider => new ClientOwner(
            provider.GetRequiredService<ClientOptions>(), provider.GetRequiredService<ProducerShutdown>()));
        services.AddSingleton(provider => provider.GetRequiredService<ClientOwner>().Client);
        services.TryAddSingleton<IBrokerClient>(provider => provider.GetRequiredService<BrokerClient>());
        AddPart(client => client.Admin);
        AddPart(client => client.Quorum);
        AddPart(client => client.Features);
        AddPart(client => client.Acls);
        AddPart(client => client.Users);
        AddPart(client => client.Quotas);
        AddPart(client => client.BrokerConfigs);
        AddPart(client => client.Draining);
        AddPart(client => client.Balancer);
        AddPart(client => client.Replicas);
        AddPart(client => client.Disks);
        AddPart(client => client.Groups);
        AddPart(client => client.Queues);
        AddPart(client => client.Partitions);
        AddPart(client => client.Transactions);
        AddPart(client => client.Configs);
        services.AddHostedService(provider => new StartupCheck(source, provider.GetService<ILoggerFactory>()));
        return new BrokerBuilder(services, source);

        void AddPart<T>(Func<IBrokerClient, T> part)
            where T : class => services.TryAddSingleton(provider => part(provider.GetRequiredService<IBrokerClient>()));
    }

    private sealed class StartupCheck(OptionSource source, ILoggerFactory? loggers) : IHostedService
    {
        public Task StartAsync(CancellationToken token)
        {
            if (loggers is not null)
                source.Check(loggers.CreateLogger(HandlerTelemetry.LogCategory));
            return Task.CompletedTask;
        }

        public Task StopAsync(CancellationToken token) => Task.CompletedTask;
    }

    /// <summary>
    /// Closes the client after all its users. The container disposes a service once for each type that it was resolved
    /// as, and the first of those calls can precede a user's disposal.
    /// </summary>
    private sealed class ClientOwner(ClientOptions options, ProducerShutdown producers) : IAsyncDisposable, IDisposable
    {
        public BrokerClient Client { get; } = BrokerClient.CreateShared(options, producers.Add);

        public ValueTask DisposeAsync() => Client.Connections.DisposeAsync();

        public void Dispose() => DisposeAsync().AsTask().GetAwaiter().GetResult();
    }
}
