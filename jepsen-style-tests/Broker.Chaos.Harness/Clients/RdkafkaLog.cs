using Confluent.Kafka;

namespace Broker.Chaos.Harness.Clients;

/// <summary>Log handlers for librdkafka, which otherwise reports every lost connection on standard error.</summary>
/// <remarks>
/// A handler must not use its client, which has no handle until it is built. librdkafka's threads can log earlier, and
/// they block SIGSEGV, so a null reference on them ends the process without an exception or a dump.
/// </remarks>
internal static class RdkafkaLog
{
    public static void Ignore(IClient client, LogMessage message)
    {
        // What matters comes as the outcome of an operation.
    }

    public static Action<IClient, LogMessage> ToFile(string path)
    {
        Lock gate = new();
        return (_, message) =>
        {
            lock (gate)
                File.AppendAllText(path, $"{DateTime.UtcNow:O} {message.Name} {message.Message}\n");
        };
    }
}
