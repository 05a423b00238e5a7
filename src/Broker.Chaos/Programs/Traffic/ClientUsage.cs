using Broker.Chaos.Programs.Traces;
using Broker.Protocol.Messages;

namespace Broker.Chaos.Programs.Traffic;

/// <summary>Which clients the program reads and writes with, and where it writes. Thread-safe.</summary>
internal sealed class ClientUsage(RecordTrail trail)
{
    private const int MaxNames = 1000;

    private readonly Lock _gate = new();
    private readonly Dictionary<string, ClientLibrary> _byClientId = [];
    private readonly HashSet<string> _targets = [];

    /// <summary>The topics, queues and exchanges to which the program has sent writes.</summary>
    public string[] Targets
    {
        get
        {
            lock (_gate)
                return [.. _targets.Order()];
        }
    }

    /// <summary>Some Kafka clients send their name only on their first connection, and some never do.</summary>
    /// <param name="software">Null if the request has no software name.</param>
    public ClientLibrary Identify(string? clientId, string? software)
    {
        lock (_gate)
        {
            if (software is not { Length: > 0 })
                return _byClientId.GetValueOrDefault(clientId ?? "", ClientLibraries.Named(clientId));
            if (_byClientId.Count < MaxNames)
                _byClientId[clientId ?? ""] = ClientLibraries.Named(software);
            return ClientLibraries.Named(software);
        }
    }

    /// <summary>Only the run's records identify a client, as the program may use another for the rest.</summary>
    public void Note(Exchange exchange)
    {
        lock (_gate)
        {
            _targets.UnionWith(exchange.Targets.Take(MaxNames - _targets.Count));
            if (exchange.Marks is [])
                return;
            if (exchange.Records > 0)
            {
                bool readsShares = exchange is KafkaExchange { Request: ShareFetchRequest };
                trail.Clients = trail.Clients with { Reader = exchange.Library, ReadsShares = readsShares };
            }
            else if (exchange.Moment == Moment.Output)
            {
                trail.Clients = trail.Clients with { Writer = exchange.Library };
            }
        }
    }
}
