using System.Diagnostics.CodeAnalysis;
using Broker.Client.Hosting.Processing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;

namespace Broker.Client.Hosting;

/// <summary>Adds serdes, producers and handlers to a registered client, in any order.</summary>
public sealed class BrokerBuilder
{
    private const DynamicallyAccessedMemberTypes Constructors = DynamicallyAccessedMemberTypes.PublicConstructors;

    private readonly OptionSource _source;
    private readonly HandlerClaims _claims = new();

    internal BrokerBuilder(IServiceCollection services, OptionSource source) =>
        (Services, _source) = (services, source);

    /// <summary>The collection that the client is registered in.</summary>
    public IServiceCollection Services { get; }

    /// <summary>Sets the serde for keys and values of a type. Strings, bytes, numbers and GUIDs need none.</summary>
    public BrokerBuilder AddSerde<T>(ISerde<T> serde)
    {
        Services.AddSingleton(serde);
        return this;
    }

    /// <summary>Adds a singleton <see cref="IBrokerProducer{TKey, TValue}"/>. Stopping the host flushes it.</summary>
    public BrokerBuilder AddProducer<TKey, TValue>(Func<ProducerOptions, ProducerOptions>? configure = null)
    {
        Services.AddSingleton(provider => provider.GetRequiredService<IBrokerClient>().CreateProducer(
            Apply(configure, _source.Producer()), SerdeOf<TKey>(provider), SerdeOf<TValue>(provider)));
        Services.AddHostedService(provider => new ProducerStart<TKey, TValue>(provider));
        return this;
    }

    /// <summary>Adds a hosted service that reads a topic in a group and passes each record to a handler.</summary>
    public BrokerBuilder AddHandler<TKey, TValue, [DynamicallyAccessedMembers(Constructors)] THandler>(
        string topic, string group, Func<HandlerOptions, HandlerOptions>? configure = null)
        where THandler : class, IRecordHandler<TKey, TValue> =>
        AddHandler<TKey, TValue, THandler>([topic], group, configure);

    /// <summary>Adds one handler for several topics. It is a scoped service unless it is already registered.</summary>
    public BrokerBuilder AddHandler<TKey, TValue, [DynamicallyAccessedMembers(Constructors)] THandler>(
        IEnumerable<string> topics, string group, Func<HandlerOptions, HandlerOptions>? configure = null)
        where THandler : class, IRecordHandler<TKey, TValue>
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(group);
        HandlerStatus status = new(group, [.. topics]);
        Services.TryAddScoped<THandler>();
        Services.AddSingleton(status);
        _source.HandlerGroups.Add(group);
        Services.AddSingleton<IHostedService>(provider =>
        {
            HandlerOptions options = Apply(configure, _source.Handler(group)).Validated(group, status.Topics);
            _claims.Add(typeof(THandler), options.Consumer.GroupId!, status.Topics);
            return new HandlerService(
                provider.GetRequiredService<BrokerClient>(),
                provider.GetRequiredService<ClientOptions>(),
                _source.Producer(),
                options,
                new HandlerBinding<TKey, TValue, THandler>(SerdeOf<TKey>(provider), SerdeOf<TValue>(provider)),
                provider.GetRequiredService<IServiceScopeFactory>(),
                status);
        });
        return this;
    }

    /// <summary>Adds a hosted service that passes the jobs of a queue to a handler.</summary>
    public BrokerBuilder AddQueueHandler<TKey, TValue, [DynamicallyAccessedMembers(Constructors)] THandler>(
        string queue, Func<QueueHandlerOptions, QueueHandlerOptions>? configure = null)
        where THandler : class, IQueueHandler<TKey, TValue> =>
        AddQueueHandler<TKey, TValue, THandler>([queue], queue, configure);

    /// <summary>Adds a hosted service that reads a topic in a share group and passes records to a handler.</summary>
    public BrokerBuilder AddQueueHandler<TKey, TValue, [DynamicallyAccessedMembers(Constructors)] THandler>(
        string topic, string group, Func<QueueHandlerOptions, QueueHandlerOptions>? configure = null)
        where THandler : class, IQueueHandler<TKey, TValue> =>
        AddQueueHandler<TKey, TValue, THandler>([topic], group, configure);

    /// <summary>Adds one queue handler for several topics. It is scoped unless it is already registered.</summary>
    public BrokerBuilder AddQueueHandler<TKey, TValue, [DynamicallyAccessedMembers(Constructors)] THandler>(
        IEnumerable<string> topics, string group, Func<QueueHandlerOptions, QueueHandlerOptions>? configure = null)
        where THandler : class, IQueueHandler<TKey, TValue>
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(group);
        HandlerStatus status = new(group, [.. topics]);
        Services.TryAddScoped<THandler>();
        Services.AddSingleton(status);
        _source.QueueGroups.Add(group);
        Services.AddSingleton<IHostedService>(provider =>
        {
            QueueHandlerOptions options = Apply(configure, _source.Queue(group)).Validated(group);
            _claims.Add(typeof(THandler), options.Consumer.GroupId!, status.Topics);
            return new QueueHandlerService<TKey, TValue, THandler>(
                provider.GetRequiredService<BrokerClient>().Queues,
                provider.GetRequiredService<BrokerClient>()
                    .CreateQueueConsumer(options.Consumer, SerdeOf<TKey>(provider), SerdeOf<TValue>(provider)),
                provider.GetRequiredService<ClientOptions>(),
                options,
                provider.GetRequiredService<IServiceScopeFactory>(),
                status);
        });
        return this;
    }

    /// <summary>
    /// Lets different handler classes read one topic in one group. Each record then goes to only one of them. Without
    /// this call, such a host fails to start.
    /// </summary>
    public BrokerBuilder AllowCompetingHandlers()
    {
        _claims.AllowsCompetition = true;
        return this;
    }

    /// <summary>
    /// The configured producer options. Call it from a service factory, when configuration is complete.
    /// </summary>
    public ProducerOptions ProducerOptions() => _source.Producer();

    /// <summary>The options of another package, from their subsection and the callback.</summary>
    public T Options<T>(string subsection, Func<T, T>? configure)
        where T : class, new() => Apply(configure, (T)_source.Extension(subsection, new T()));

    private static T Apply<T>(Func<T, T>? configure, T options) => configure is null ? options : configure(options);

    /// <summary>The serde that is registered for a type, or else its built-in one.</summary>
    /// <exception cref="InvalidOperationException">The type has neither.</exception>
    public static ISerde<T> SerdeOf<T>(IServiceProvider provider) =>
        provider.GetService<ISerde<T>>() ?? Serdes.Find<T>() ?? throw new InvalidOperationException(
            $"{typeof(T).Name} has no serde; register one, such as AddSerde(Serdes.StrictJson<{typeof(T).Name}>())");

    /// <summary>Creates a producer early, so that invalid options fail the start and not the first request.</summary>
    private sealed class ProducerStart<TKey, TValue>(IServiceProvider provider) : IHostedService
    {
        public Task StartAsync(CancellationToken token)
        {
            provider.GetService<IBrokerProducer<TKey, TValue>>();
            return Task.CompletedTask;
        }

        public Task StopAsync(CancellationToken token) => Task.CompletedTask;
    }
}
