using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Model;
using Broker.Server.Configuration;
using Broker.Server.Network;
using Broker.Server.Timing;
using Microsoft.Extensions.Logging;

namespace Broker.Server.Node;

/// <summary>The listeners for Kafka clients. They are bound first during startup, and served last.</summary>
internal sealed class NodeListeners : IDisposable
{
    private readonly BrokerOptions _options;
    private readonly BrokerEnvironment _environment;
    private readonly List<(ListenerOptions Options, IClientListener Listener)> _listeners = [];

    private NodeListeners(BrokerOptions options, BrokerEnvironment environment)
    {
        _options = options;
        _environment = environment;
        Deadlines = new Deadlines(environment.Time, queues: Math.Max(1, options.Threads.Network));
    }

    public Deadlines Deadlines { get; }

    /// <summary>Null until clients are served.</summary>
    public ClientResources? Clients { get; private set; }

    public ImmutableArray<BrokerListener> Advertised =>
        [.. _listeners.Select(one => new BrokerListener(
            one.Options.Name, WithPort(one.Options.Advertised, one.Listener.BoundAddress)))];

    /// <exception cref="ListenerException">An address is in use or not local.</exception>
    public static NodeListeners Bind(BrokerOptions options, BrokerEnvironment environment)
    {
        var listeners = new NodeListeners(options, environment);
        try
        {
            foreach (ListenerOptions listener in options.Listeners)
                listeners._listeners.Add((listener, environment.Listen(listener)));
            return listeners;
        }
        catch
        {
            listeners.Dispose();
            throw;
        }
    }

    /// <summary>The address to advertise: port 0 is replaced by the port that the system chose.</summary>
    public static HostAndPort WithPort(HostAndPort told, HostAndPort bound) =>
        told.Port == 0 ? told with { Port = bound.Port } : told;

    public void Serve(
        IRequestDispatcher dispatcher,
        Func<BrokerOptions> live,
        NodeSecurity security,
        ClientAccess access,
        NodeWork work,
        TimeSpan grace)
    {
        ClientResources resources = Clients = new ClientResources(
            _options,
            _environment.WrapDispatcher(dispatcher),
            _environment.Time,
            Deadlines,
            _environment.Loggers.CreateLogger("Broker.Network"))
        {
            Security = security.Listeners,
            Live = live,
        };
        foreach ((ListenerOptions options, IClientListener listener) in _listeners)
        {
            var kafka = new KafkaListener(options.Name, listener, resources);
            work.Add(access.Guard(cancellation => kafka.RunAsync(grace, cancellation)));
        }
    }

    public void Dispose()
    {
        foreach ((_, IClientListener listener) in _listeners)
            listener.Dispose();
        Deadlines.Dispose();
    }
}
