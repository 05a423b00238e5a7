using Broker.Model;
using Broker.Protocol.Admin;

namespace Broker.Server.Messaging;

/// <summary>The consumer registries of the other live brokers. Thread-safe.</summary>
internal interface IConsumerPeers
{
    /// <summary>Omits the brokers that do not respond, or that predate this call.</summary>
    Task<QueueReceiver[]> FindAsync(string group);

    /// <returns>Null if a broker did not respond.</returns>
    Task<Claim[]?> DescribeAsync(string group);

    /// <returns>Null if the broker did not respond, or the feature level is too low.</returns>
    Task<StallReport?> QueryStallsAsync(BrokerId broker, StallQuery query);
}
