using System.Diagnostics.CodeAnalysis;
using Broker.Client.Hosting.Declarations;
using Broker.Client.Hosting.Processing;
using Broker.Client.Metadata;
using Broker.Client.Queues;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;

namespace Broker.Client.Hosting;

/// <summary>Adds serdes, producers, handlers and declarations to a registered client, in any order.</summary>
public sealed class BrokerBuilder
{
    internal const DynamicallyAccessedMemberTypes Constructors = DynamicallyAccessedMemberTypes.PublicConstructors;

    private readonly OptionSource _source;
    private readonly HandlerClaims _claims = new();
    private readonly List<Type> _handlerMiddleware = [];
    private readonly List<Type> _sendMiddleware = [];
    private readonly List<Func<ProducerOptions, ProducerOptions>?> _producers = [];
    private readonly List<Declaration> _declarations = [];
    private Func<DeclarationOptions, DeclarationOptions>? _configureDeclarations;

    internal BrokerBuilder(IServiceCollection services, OptionSource source, string? name = null) =>
        (Services, _source, Name) = (services, source, name);

    /// <summary>The key of this cluster's services; null for the default cluster.</summary>
    public string? Name { get; }

    /// <summary>The collection that the client is registered in.</summary>
    public IServiceCollection Services { get; }

    private bool VerifyOnly => Options("Declarations", _configureDeclarations).VerifyOnly;

    /// <summary>Sets the serde for keys and values of a type. Strings, bytes, numbers and GUIDs need none.</summary>
    public BrokerBuilder AddSerde<T>(ISerde<T> serde)
    {
        _ = Name is null ? Services.AddSingleton(serde) : Services.AddKeyedSingleton(Name, serde);
        return this;
    }

    /// <summary>Adds a singleton <see cref="IBrokerProducer{TKey, TValue}"/>. Stopping the host flushes it.</summary>
    public BrokerBuilder AddProducer<TKey, TValue>(Func<ProducerOptions, ProducerOptions>? configure = null)
    {
        _producers.Add(configure);
        return AddEager(provider =>
        {
            ISendMiddleware[] all = [.. _sendMiddleware.Select(provider.GetRequiredService).Cast<ISendMiddleware>()];
            IBrokerProducer<TKey, TValue> producer = provider.Get<IBrokerClient>(Name).CreateProducer(
                Apply(configure, _source.Producer()), Serde<TKey>(provider), Serde<TValue>(provider));
            return all.Length == 0 ? producer : new MiddlewareProducer<TKey, TValue>(producer, all, new());
        });
    }

    /// <summary>Wraps the sends of this cluster's <c>AddProducer</c> producers. The first added runs first.</summary>
    public BrokerBuilder AddSendMiddleware<[DynamicallyAccessedMembers(Constructors)] TMiddleware>()
        where TMiddleware : class, ISendMiddleware
    {
        Services.TryAddSingleton<TMiddleware>();
        _sendMiddleware.Add(typeof(TMiddleware));
        return this;
    }

    /// <summary>Wraps the calls of all of this cluster's handlers. The first added runs first.</summary>
    public BrokerBuilder AddHandlerMiddleware<[DynamicallyAccessedMembers(Constructors)] TMiddleware>()
        where TMiddleware : class, IHandlerMiddleware
    {
        Services.TryAddScoped<TMiddleware>();
        _handlerMiddleware.Add(typeof(TMiddleware));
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
        Services.TryAddScoped<THandler>();
        return AddService(topics, group, configure, $"{typeof(THandler)}", provider =>
            BindRecords<TKey, TValue, THandler>(provider, group));
    }

    /// <summary>
    /// Like <see cref="AddHandler{TKey, TValue, THandler}(string, string, Func{HandlerOptions, HandlerOptions})"/>, but
    /// what a call sends to this cluster commits in one transaction with its record's offset. A send completes when it
    /// is buffered, so its result has no offset. The handler can still be called twice for a record.
    /// </summary>
    public BrokerBuilder AddExactlyOnceHandler<TKey, TValue, [DynamicallyAccessedMembers(Constructors)] THandler>(
        string topic, string group, Func<HandlerOptions, HandlerOptions>? configure = null)
        where THandler : class, IRecordHandler<TKey, TValue> =>
        AddExactlyOnceHandler<TKey, TValue, THandler>([topic], group, configure);

    /// <summary>Adds one exactly-once handler for several topics.</summary>
    public BrokerBuilder AddExactlyOnceHandler<TKey, TValue, [DynamicallyAccessedMembers(Constructors)] THandler>(
        IEnumerable<string> topics, string group, Func<HandlerOptions, HandlerOptions>? configure = null)
        where THandler : class, IRecordHandler<TKey, TValue> => AddHandler<TKey, TValue, THandler>(
            topics, group, bound => Apply(configure, bound) with { IsExactlyOnce = true });

    /// <summary>
    /// Adds a handler for batches of up to <see cref="ConsumerOptions.MaxBatchRecords"/>. Each partition has one batch
    /// in progress, whatever <see cref="HandlerOptions.Ordering"/> is.
    /// </summary>
    public BrokerBuilder AddBatchHandler<TKey, TValue, [DynamicallyAccessedMembers(Constructors)] THandler>(
        string topic, string group, Func<HandlerOptions, HandlerOptions>? configure = null)
        where THandler : class, IBatchHandler<TKey, TValue>
    {
        Services.TryAddScoped<THandler>();
        return AddService([topic], group, InOrder, $"{typeof(THandler)}", provider =>
            new HandlerBinding<TKey, TValue, THandler>(
                new(Serde<TKey>(provider), Serde<TValue>(provider)),
                new(group, [.. _handlerMiddleware]),
                static (handler, records, token) => handler.HandleAsync(records, token))
            {
                TakesBatches = true,
            });

        HandlerOptions InOrder(HandlerOptions bound) =>
            Apply(configure, bound) with { Ordering = RecordOrdering.Partition };
    }

    /// <summary>Adds a hosted service that passes each record of a topic to the handler of its message type.</summary>
    public BrokerBuilder AddHandlers<TKey>(
        string topic,
        string group,
        Action<HandlerRoutes<TKey>> routes,
        Func<HandlerOptions, HandlerOptions>? configure = null)
    {
        HandlerRoutes<TKey> table = new(this, group);
        routes(table);
        return AddService([topic], group, configure, table.Handlers, table.Bind);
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
        where THandler : class, IQueueHandler<TKey, TValue> =>
        AddQueueService<TKey, TValue, THandler>(topics, group, configure);

    /// <summary>Adds a hosted service that passes a queue's requests to a handler, and sends its replies.</summary>
    public BrokerBuilder AddReplyHandler<TRequest, TReply, [DynamicallyAccessedMembers(Constructors)] THandler>(
        string queue, Func<QueueHandlerOptions, QueueHandlerOptions>? configure = null)
        where THandler : class, IReplyHandler<TRequest, TReply> => AddQueueService<string, TRequest, THandler>(
            [queue], queue, configure,
            provider => new Replier<TRequest, TReply>(provider.Get<BrokerClient>(Name), Serde<TReply>(provider)));

    /// <summary>
    /// Adds a singleton <see cref="IBrokerRequester{TRequest, TReply}"/>. Its requests pass no send middleware.
    /// </summary>
    public BrokerBuilder AddRequester<TRequest, TReply>(Func<ProducerOptions, ProducerOptions>? configure = null) =>
        AddEager(provider => provider.Get<IBrokerClient>(Name).CreateRequester(
            Apply(configure, _source.Producer()), Serde<TRequest>(provider), Serde<TReply>(provider)));

    /// <summary>
    /// Creates a topic when the host starts, or verifies that it exists, as <see cref="ConfigureDeclarations"/> or the
    /// configuration chooses. An existing topic keeps its settings.
    /// </summary>
    /// <exception cref="ArgumentException">The name is already declared.</exception>
    /// <exception cref="RequestException">The name is invalid.</exception>
    public BrokerBuilder DeclareTopic(string name, TopicSettings? settings = null) =>
        Declare(new TopicDeclaration(name, settings ?? new()));

    /// <summary>Like <see cref="DeclareTopic"/>, for a queue. A new one gets a dead-letter topic.</summary>
    /// <exception cref="ArgumentException">The name is already declared.</exception>
    /// <exception cref="RequestException">The name is invalid.</exception>
    public BrokerBuilder DeclareQueue(string name, QueueSettings? settings = null) =>
        Declare(new QueueDeclaration(name, settings ?? new()));

    /// <summary>Changes the options of the declarations, after they are bound from <c>Declarations</c>.</summary>
    public BrokerBuilder ConfigureDeclarations(Func<DeclarationOptions, DeclarationOptions> configure)
    {
        ArgumentNullException.ThrowIfNull(configure);
        Func<DeclarationOptions, DeclarationOptions>? earlier = _configureDeclarations;
        _configureDeclarations = options => configure(Apply(earlier, options));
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
    public T Options<[DynamicallyAccessedMembers(OptionSource.Bound)] T>(string subsection, Func<T, T>? configure)
        where T : class, new() => Apply(configure, (T)_source.Extension(subsection, new T()));

    internal IHandlerBinding BindRecords<TKey, TValue, THandler>(IServiceProvider provider, string group)
        where THandler : IRecordHandler<TKey, TValue> => new HandlerBinding<TKey, TValue, THandler>(
            new(Serde<TKey>(provider), Serde<TValue>(provider)),
            new(group, [.. _handlerMiddleware]),
            static (handler, records, token) => handler.HandleAsync(records[0], token));

    private BrokerBuilder AddService(
        IEnumerable<string> topics,
        string group,
        Func<HandlerOptions, HandlerOptions>? configure,
        string handler,
        Func<IServiceProvider, IHandlerBinding> bind)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(group);
        HandlerStatus status = new(group, [.. topics]) { Cluster = Name };
        Services.AddSingleton(status);
        _source.HandlerGroups.Add(group);
        Services.AddSingleton<IHostedService>(provider =>
        {
            HandlerOptions options = Apply(configure, _source.Handler(group)).Validated(group, status.Topics);
            _claims.Add(handler, options.Consumer.GroupId!, status.Topics);
            return new HandlerService(
                provider.Get<BrokerClient>(Name),
                provider.Get<ClientOptions>(Name),
                HandlerProducer(),
                options,
                bind(provider),
                provider.GetRequiredService<IServiceScopeFactory>(),
                status)
            {
                VerifyOnly = VerifyOnly,
            };
        });
        return this;
    }

    private BrokerBuilder AddQueueService<TKey, TValue, [DynamicallyAccessedMembers(Constructors)] THandler>(
        IEnumerable<string> topics,
        string group,
        Func<QueueHandlerOptions, QueueHandlerOptions>? configure,
        Func<IServiceProvider, IReplier<TKey, TValue>>? replier = null)
        where THandler : class
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(group);
        HandlerStatus status = new(group, [.. topics]) { Cluster = Name };
        Services.TryAddScoped<THandler>();
        Services.AddSingleton(status);
        _source.QueueGroups.Add(group);
        Services.AddSingleton<IHostedService>(provider =>
        {
            QueueHandlerOptions options = Apply(configure, _source.Queue(group)).Validated(group);
            BrokerClient client = provider.Get<BrokerClient>(Name);
            _claims.Add($"{typeof(THandler)}", options.Consumer.GroupId!, status.Topics, options.Consumer.Selector);
            return new QueueHandlerService<TKey, TValue, THandler>(
                client.CreateQueueConsumer(options.Consumer, Serde<TKey>(provider), Serde<TValue>(provider)),
                provider.Get<ClientOptions>(Name),
                options,
                new(group, [.. _handlerMiddleware]),
                provider.GetRequiredService<IServiceScopeFactory>(),
                status)
            {
                Replier = replier?.Invoke(provider),
                Setup = new(client, options, VerifyOnly, status),
            };
        });
        return this;
    }

    /// <summary>A handler's own producer compresses if another does, because its records may fit only then.</summary>
    private ProducerOptions HandlerProducer()
    {
        ProducerOptions shared = _source.Producer();
        return shared with
        {
            Compression = _producers.Select(configure => Apply(configure, shared).Compression)
                .FirstOrDefault(each => each != default, shared.Compression),
        };
    }

    private BrokerBuilder AddEager<T>(Func<IServiceProvider, T> create)
        where T : class
    {
        Services.Add(Name, create);
        Services.AddSingleton<IHostedService>(provider => new EagerStart<T>(provider, Name));
        return this;
    }

    private BrokerBuilder Declare(Declaration declaration)
    {
        TopicNames.Validate(declaration.Name);
        if (_declarations.Exists(each => each.Name == declaration.Name))
            throw new ArgumentException($"a topic or queue '{declaration.Name}' is already declared; declare it once");
        _declarations.Add(declaration);
        if (_declarations.Count > 1)
            return this;

        Services.Add(Name, provider => new DeclarationService(
            provider.Get<BrokerClient>(Name), _declarations,
            Options("Declarations", _configureDeclarations).Validated()));
        Services.AddSingleton<IHostedService>(provider => provider.Get<DeclarationService>(Name));
        _source.WhenDeclared = (provider, name) => provider.Get<DeclarationService>(Name).WhenDoneAsync(name);
        Services.Add<IProblemSource>(Name, provider => provider.Get<DeclarationService>(Name));
        return this;
    }

    // A named cluster does not use the default one's serdes, which may belong to another schema registry.
    private ISerde<T> Serde<T>(IServiceProvider provider) =>
        Name is null ? SerdeOf<T>(provider) : OrBuiltIn(provider.GetKeyedService<ISerde<T>>(Name));

    private static T Apply<T>(Func<T, T>? configure, T options) => configure is null ? options : configure(options);

    /// <summary>The serde that is registered for a type, or else its built-in one.</summary>
    /// <exception cref="InvalidOperationException">The type has neither.</exception>
    public static ISerde<T> SerdeOf<T>(IServiceProvider provider) => OrBuiltIn(provider.GetService<ISerde<T>>());

    private static ISerde<T> OrBuiltIn<T>(ISerde<T>? registered) =>
        registered ?? Serdes.Find<T>() ?? throw new InvalidOperationException(
            $"{typeof(T).Name} has no serde; register one, such as AddSerde(Serdes.StrictJson<{typeof(T).Name}>())");

    /// <summary>Creates a service early, so that invalid options fail the start and not the first request.</summary>
    private sealed class EagerStart<T>(IServiceProvider provider, string? name) : IHostedService
    {
        public Task StartAsync(CancellationToken token)
        {
            _ = name is null ? provider.GetService<T>() : provider.GetKeyedService<T>(name);
            return Task.CompletedTask;
        }

        public Task StopAsync(CancellationToken token) => Task.CompletedTask;
    }
}
