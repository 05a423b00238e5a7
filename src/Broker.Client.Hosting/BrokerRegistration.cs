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
        Add(services, null, OptionSource.From(options));

    /// <summary>
    /// Binds <see cref="ClientOptions"/> from a section, and other options from its subsections <c>Producer</c>,
    /// <c>Consumer</c>, <c>Handlers:GROUP</c> and <c>Queues:GROUP</c>. An unknown key is an error.
    /// Callbacks run after binding. Without servers, the host's setting <c>BROKER_BOOTSTRAP</c> gives them.
    /// </summary>
    public static BrokerBuilder AddBroker(
        this IServiceCollection services, IConfiguration section, Func<ClientOptions, ClientOptions>? configure = null)
        => Add(services, null, OptionSource.From(section), configure);

    /// <summary>
    /// Adds one of several clusters. Its client, interfaces and producers are keyed services, so inject them with
    /// <c>[FromKeyedServices(name)]</c>.
    /// </summary>
    /// <exception cref="InvalidOperationException">A client of this name is already registered.</exception>
    public static BrokerBuilder AddKeyedBroker(this IServiceCollection services, string name, ClientOptions options) =>
        Add(services, Checked(name), OptionSource.From(options));

    /// <summary>Adds a named cluster for a comma-separated list of <c>host:port</c>.</summary>
    public static BrokerBuilder AddKeyedBroker(
        this IServiceCollection services, string name, string bootstrapServers) =>
        services.AddKeyedBroker(name, ClientOptions.For(bootstrapServers));

    /// <summary>Adds a named cluster whose options are bound from a section, as for <c>AddBroker</c>.</summary>
    public static BrokerBuilder AddKeyedBroker(
        this IServiceCollection services,
        string name,
        IConfiguration section,
        Func<ClientOptions, ClientOptions>? configure = null) =>
        Add(services, Checked(name), OptionSource.From(section), configure);

    /// <summary>Checks that the cluster responds within the timeout (default 5 s) and that all handlers work.</summary>
    public static IHealthChecksBuilder AddBroker(
        this IHealthChecksBuilder checks,
        string name = "broker",
        HealthStatus? failureStatus = null,
        IEnumerable<string>? tags = null,
        TimeSpan? timeout = null) =>
        checks.Add(new(name, services => CheckOf(services, null, timeout), failureStatus, tags));

    /// <summary>Checks a named cluster and its handlers. The check is called <c>broker-NAME</c>.</summary>
    public static IHealthChecksBuilder AddKeyedBroker(
        this IHealthChecksBuilder checks,
        string name,
        HealthStatus? failureStatus = null,
        IEnumerable<string>? tags = null,
        TimeSpan? timeout = null) =>
        checks.Add(new($"broker-{Checked(name)}", services => CheckOf(services, name, timeout), failureStatus, tags));

    private static string Checked(string name)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(name);
        return name;
    }

    private static string? BootstrapOf(IServiceProvider provider) =>
        provider.GetService<IConfiguration>()?[OptionSource.BootstrapVariable];

    private static BrokerHealthCheck CheckOf(IServiceProvider services, string? cluster, TimeSpan? timeout) => new(
        services.Get<BrokerClient>(cluster),
        services.GetServices<HandlerStatus>().Where(handler => handler.Cluster == cluster),
        cluster is null ? services.GetServices<IProblemSource>() : services.GetKeyedServices<IProblemSource>(cluster),
        timeout ?? TimeSpan.FromSeconds(5));

    private static BrokerBuilder Add(
        IServiceCollection services, string? name, OptionSource source,
        Func<ClientOptions, ClientOptions>? change = null)
    {
        if (services.Has<BrokerClient>(name))
        {
            throw new InvalidOperationException(name is null
                ? "a BrokerClient is already registered; call AddBroker only once, and AddKeyedBroker for others"
                : $"a BrokerClient named '{name}' is already registered; give each cluster its own name");
        }

        services.Add(name, provider =>
        {
            ClientOptions options = source.Client(name is null ? BootstrapOf(provider) : null);
            options = change?.Invoke(options) ?? options;
            if (options.ClientId == ClientOptions.DefaultClientId
                && provider.GetService<IHostEnvironment>()?.ApplicationName is [_, ..] application)
            {
                options = options with { ClientId = application };
            }

            return options with { LoggerFactory = options.LoggerFactory ?? provider.GetService<ILoggerFactory>() };
        });
        services.TryAddSingleton(_ => new ProducerShutdown());
        services.AddHostedService(provider => provider.GetRequiredService<ProducerShutdown>());
        services.Add(name, provider =>
        {
            ClientOwner owner = new(provider.Get<ClientOptions>(name), provider.GetRequiredService<ProducerShutdown>());
            if (source.WhenDeclared is { } declared)
                owner.Client.MetadataCache.WhenDeclared = topic => declared(provider, topic);
            return owner;
        });
        services.Add(name, provider => provider.Get<ClientOwner>(name).Client);
        if (!services.Has<IBrokerClient>(name))
            services.Add<IBrokerClient>(name, provider => provider.Get<BrokerClient>(name));
        AddPart(client => client.Admin);
        AddPart(client => client.Acls);
        AddPart(client => client.Users);
        AddPart(client => client.Quotas);
        AddPart(client => client.Protections);
        AddPart(client => client.Exchanges);
        AddPart(client => client.Groups);
        AddPart(client => client.Queues);
        AddPart(client => client.Partitions);
        AddPart(client => client.Transactions);
        AddPart(client => client.Configs);
        AddPart(client => client.Restores);
        services.AddSingleton<IHostedService>(
            provider => new StartupCheck(
                source,
                provider.GetServices<HandlerStatus>().Where(handler => handler.Cluster == name),
                provider.GetService<ILoggerFactory>()));
        return new BrokerBuilder(services, source, name);

        void AddPart<T>(Func<IBrokerClient, T> part)
            where T : class
        {
            if (!services.Has<T>(name))
                services.Add(name, provider => part(provider.Get<IBrokerClient>(name)));
        }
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
