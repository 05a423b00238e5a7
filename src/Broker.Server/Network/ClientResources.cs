using Broker.Server.Configuration;
using Broker.Server.Monitoring.Connections;
using Broker.Server.Network.Frames;
using Broker.Server.Security;
using Broker.Server.Timing;
using Microsoft.Extensions.Logging;

namespace Broker.Server.Network;

/// <summary>The resources that all client connections of a broker share.</summary>
public sealed class ClientResources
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

    internal ConnectionCounts Counts { get; } = new();

    internal OpenConnections Open { get; }

    /// <summary>Creates a connection, which the caller runs. A simulator passes its own transport.</summary>
    public ClientConnection Connect(IClientTransport transport, string listener) => new(transport, listener, this);
}
