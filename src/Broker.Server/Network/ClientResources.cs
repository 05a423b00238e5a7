using Broker.Server.Configuration;
using Broker.Server.Monitoring.Connections;
using Broker.Server.Network.Frames;
using Broker.Server.Security;
using Broker.Server.Timing;
using Microsoft.Extensions.Logging;

namespace Broker.Server.Network;

/// <summary>The resources that all client connections of a broker share.</summary>
internal sealed class ClientResources
{
    public ClientResources(
        BrokerOptions options,
        IRequestDispatcher dispatcher,
        TimeProvider time,
        Deadlines deadlines,
        ILogger logger)
    {
        Options = options;
        Dispatcher = dispatcher;
        Time = time;
        Deadlines = deadlines;
        Logger = logger;
        RequestMemory = new RequestMemory(options.Requests.QueuedRequestBytes, deadlines);
        Counts = new ConnectionCounts { Logger = logger };
        Rates = new ConnectionRates(time);
        Open = new OpenConnections(options.Id, time);
    }

    internal BrokerOptions Options { get; }

    internal IRequestDispatcher Dispatcher { get; }

    internal TimeProvider Time { get; }

    internal Deadlines Deadlines { get; }

    internal ILogger Logger { get; }

    internal RequestMemory RequestMemory { get; }

    /// <summary>By listener name. A listener without an entry is plaintext.</summary>
    internal Dictionary<string, ListenerSecurity> Security { get; init; } = [];

    /// <summary>Returns the options with the dynamic configs applied. Null if there are none.</summary>
    internal Func<BrokerOptions>? Live { private get; init; }

    /// <summary>The limits for new connections. No dynamic value can exceed the file descriptors.</summary>
    internal ConnectionLimits Limits
    {
        get
        {
            ConnectionLimits limits = (Live?.Invoke() ?? Options).Connections;
            int descriptors = Options.Resources.ClientConnections;
            return limits.MaxConnections <= descriptors ? limits : limits with { MaxConnections = descriptors };
        }
    }

    internal ConnectionCounts Counts { get; }

    internal ConnectionRates Rates { get; }

    internal OpenConnections Open { get; }

    /// <summary>Creates a connection, which the caller runs. A simulator passes its own transport.</summary>
    public ClientConnection Connect(IClientTransport transport, string listener) => new(transport, listener, this);
}
