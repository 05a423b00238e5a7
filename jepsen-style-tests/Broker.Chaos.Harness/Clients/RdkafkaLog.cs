using Confluent.Kafka;

namespace Broker.Chaos.Harness.Clients;

/// <summary>
/// librdkafka tells of every lost connection on standard error, which is what this program makes happen.
/// </summary>
internal static class RdkafkaLog
{
    public static void Ignore(IClient client, LogMessage message)
    {
        // What matters comes as the outcome of an operation.
    }
}
