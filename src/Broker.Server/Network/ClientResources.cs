using System.Collections.Concurrent;
using Broker.Server.Configuration;
using Broker.Server.Monitoring;
using Broker.Server.Network.Frames;
using Broker.Server.Security;
using Broker.Server.Timing;
using Microsoft.Extensions.Logging;

namespace Broker.Server.Network;

/// <summary>The resources that all client connections of a broker share.</summary>
public sealed class ClientResources
{
    private long _lastConnectionId;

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

    internal ConcurrentQueue<KafkaListener> Listeners { get; } = [];

    /// <summary>Creates a connection, which the caller runs. A simulator passes its own transport.</summary>
    public ClientConnection Connect(IClientTransport transport, string listener) => new(transport, listener, this);

    internal long NextConnectionId() => Interlocked.Increment(ref _lastConnectionId);

    internal ConnectionReport Describe(ConnectionQuery query)
    {
        List<ConnectionSummary> open = [];
        foreach (KafkaListener listener in Listeners)
            listener.ForEachConnection(connection => open.Add(connection.Describe()));
        return ConnectionReport.Of(open, query);
    }
}
