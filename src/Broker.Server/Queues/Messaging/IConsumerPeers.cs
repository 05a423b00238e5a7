using Broker.Model;
using Broker.Protocol.Admin;

namespace Broker.Server.Queues.Messaging;

/// <summary>The consumer registries of the other live brokers. Thread-safe.</summary>
internal interface IConsumerPeers
{
    /// <summary>The brokers that may have consumers, and this one: all that are not known to have stopped.</summary>
    (BrokerId Id, ProcessIncarnation Process)[] Running { get; }

    /// <returns>For each queue, the time since the broker saw it in use; null if it did not respond.</returns>
    Task<long[]?> QueryIdleMsAsync(BrokerId broker, string[] queues, CancellationToken stop);

    /// <summary>Omits the brokers that do not respond.</summary>
    Task<QueueReceiver[]> FindAsync(string group);

    /// <returns>Null if a broker did not respond.</returns>
    Task<Claim[]?> DescribeAsync(string group);

    /// <returns>Null if the broker did not respond.</returns>
    Task<StallReport?> QueryStallsAsync(BrokerId broker, StallQuery query);
}
