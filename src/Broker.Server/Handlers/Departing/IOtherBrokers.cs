using Broker.Model;
using Broker.Replication;

namespace Broker.Server.Handlers.Departing;

/// <summary>Sends Kafka protocol requests to other brokers.</summary>
internal interface IOtherBrokers
{
    /// <param name="broker">The destination.</param>
    /// <param name="request">A request without its length prefix.</param>
    /// <param name="patience">The timeout, after which the outcome is unknown.</param>
    /// <returns>The response without its length prefix; empty if the broker does not serve the request.</returns>
    ValueTask<PeerReply> AskAsync(BrokerId broker, ReadOnlyMemory<byte> request, TimeSpan patience);
}
