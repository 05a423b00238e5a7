using System.Diagnostics.CodeAnalysis;
using Broker.Client.Hosting.Processing;
using Broker.Client.Telemetry;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace Broker.Client.Hosting;

/// <summary>The handlers of a topic with several message types. Each key stays in order across types.</summary>
public sealed class HandlerRoutes<TKey>
{
    private readonly BrokerBuilder _broker;
    private readonly Dictionary<string, Func<IServiceProvider, IHandlerBinding>> _routes = [];
    private readonly List<Type> _handlers = [];
    private readonly List<string> _classes = [];
    private readonly string _group;
    private string _header = MessageTypes.Header;
    private bool _ignoresOthers;

    internal HandlerRoutes(BrokerBuilder broker, string group) => (_broker, _group) = (broker, group);

    internal string Handlers => _handlers.Count > 0
        ? string.Join(" with ", _handlers)
        : throw new ArgumentException($"handler '{_group}': add at least one message type with On");

    /// <summary>Routes a message type, by default the name of <typeparamref name="TValue"/>, to a handler.</summary>
    /// <exception cref="ArgumentException">The message type already has a handler.</exception>
    public HandlerRoutes<TKey> On<TValue, [DynamicallyAccessedMembers(BrokerBuilder.Constructors)] THandler>(
        string? messageType = null)
        where THandler : class, IRecordHandler<TKey, TValue>
    {
        if (messageType is null)
        {
            messageType = MessageClasses.NameOf(typeof(TValue));
            _classes.Add(messageType);
        }

        if (!_routes.TryAdd(messageType, provider => _broker.BindRecords<TKey, TValue, THandler>(provider, _group)))
            throw new ArgumentException($"handler '{_group}': '{messageType}' has a handler; use another group");
        _broker.Services.TryAddScoped<THandler>();
        _handlers.Add(typeof(THandler));
        return this;
    }

    /// <summary>Reads the message type from this header instead of <see cref="MessageTypes.Header"/>.</summary>
    public HandlerRoutes<TKey> FromHeader(string header)
    {
        ArgumentException.ThrowIfNullOrEmpty(header);
        _header = header;
        return this;
    }

    /// <summary>
    /// Skips records of other types, which otherwise fail. They are counted, and each type is logged once. A record
    /// without a type always fails.
    /// </summary>
    public HandlerRoutes<TKey> IgnoreOthers()
    {
        _ignoresOthers = true;
        return this;
    }

    internal IHandlerBinding Bind(IServiceProvider provider)
    {
        var loggers = provider.Get<ClientOptions>(_broker.Name).LoggerFactory;
        SkippedTypes? skipped =
            _ignoresOthers ? new(_group, GuardedLogger.Create(loggers, HandlerTelemetry.LogCategory)) : null;
        return new RoutedBinding(_header, _routes.ToDictionary(each => each.Key, each => each.Value(provider)), skipped)
        {
            ByClassName = _classes.Distinct().ToLookup(MessageClasses.WithoutArguments),
        };
    }
}
