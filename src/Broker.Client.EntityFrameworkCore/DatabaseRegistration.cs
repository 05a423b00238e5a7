using Broker.Client.EntityFrameworkCore.Relay;
using Broker.Client.EntityFrameworkCore.Tables;
using Broker.Client.Hosting;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Broker.Client.EntityFrameworkCore;

/// <summary>Registers the outbox and inbox of a context whose model has the <see cref="BrokerTables"/>.</summary>
public static class DatabaseRegistration
{
    /// <summary>
    /// Adds a singleton <see cref="IOutbox"/> and a hosted relay, which the client's health check covers. The callback
    /// receives the options that were bound from the subsection <c>Outbox</c>.
    /// </summary>
    /// <exception cref="InvalidOperationException">The context already has an outbox.</exception>
    public static BrokerBuilder AddOutbox<TContext>(
        this BrokerBuilder broker, Func<OutboxOptions, OutboxOptions>? configure = null)
        where TContext : DbContext
    {
        RequireDefaultCluster(broker);
        Type context = typeof(TContext);
        IServiceCollection services = broker.Services;
        if (services.Any(service => service.ServiceType == typeof(OutboxState) && context.Equals(service.ServiceKey)))
            throw new InvalidOperationException($"{context.Name} already has an outbox; call AddOutbox only once");

        services.TryAddSingleton<IOutbox>(provider =>
            new Outbox(provider.GetServices<OutboxState>(), provider, ClockOf(provider), LoggerOf(provider)));
        services.AddKeyedSingleton(context, (provider, _) =>
            new OutboxState(context, broker.Options("Outbox", configure).Validated(), ClockOf(provider)));
        services.AddSingleton(StateOf);
        services.AddSingleton<IProblemSource>(StateOf);
        services.AddSingleton<IHostedService>(provider => new OutboxRelay(
            DatabaseOf<TContext>(provider),
            StateOf(provider),
            provider.GetRequiredService<BrokerClient>(),
            broker.ProducerOptions(),
            ClockOf(provider),
            LoggerOf(provider)));
        return broker;

        OutboxState StateOf(IServiceProvider provider) => provider.GetRequiredKeyedService<OutboxState>(context);
    }

    /// <summary>
    /// Adds a singleton <see cref="IInbox"/> and a hosted service that deletes its expired entries. The callback
    /// receives the options that were bound from the subsection <c>Inbox</c>.
    /// </summary>
    public static BrokerBuilder AddInbox<TContext>(
        this BrokerBuilder broker, Func<InboxOptions, InboxOptions>? configure = null)
        where TContext : DbContext
    {
        RequireDefaultCluster(broker);
        broker.Services.TryAddSingleton<IInbox, Inbox>();
        broker.Services.AddSingleton<IHostedService>(provider => new InboxCleaner(
            DatabaseOf<TContext>(provider),
            broker.Options("Inbox", configure).Validated(),
            ClockOf(provider),
            LoggerOf(provider)));
        return broker;
    }

    // The tables do not store which cluster a record belongs to.
    private static void RequireDefaultCluster(BrokerBuilder broker)
    {
        if (broker.Name is { } name)
            throw new InvalidOperationException($"this needs the default cluster; add '{name}' with AddBroker");
    }

    private static Database DatabaseOf<TContext>(IServiceProvider provider) =>
        new(typeof(TContext), provider.GetRequiredService<IServiceScopeFactory>());

    private static TimeProvider ClockOf(IServiceProvider provider) =>
        provider.GetRequiredService<ClientOptions>().Clock;

    private static ILogger LoggerOf(IServiceProvider provider) =>
        provider.GetRequiredService<ClientOptions>().LoggerFactory?.CreateLogger(OutboxLog.Category)
        ?? NullLogger.Instance;
}
