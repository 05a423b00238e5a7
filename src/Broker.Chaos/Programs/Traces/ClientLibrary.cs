using Broker.Protocol;

namespace Broker.Chaos.Programs.Traces;

/// <summary>A family of clients whose settings have the same names.</summary>
internal enum ClientLibrary
{
    Unknown,
    Sdk,
    Librdkafka,
    Java,
    KafkaPython,
    Aiokafka,
    FranzGo,
    Sarama,
    Celery,
    Pika,
    Amqp091,
    Amqp10,
    Http,
}

/// <summary>The clients with which the program reads its input and writes its output. They may differ.</summary>
/// <param name="ReadsShares">Whether the reader is a member of a share group.</param>
internal readonly record struct ProgramClients(ClientLibrary Reader, ClientLibrary Writer, bool ReadsShares = false);

/// <summary>Recognizes Kafka clients.</summary>
internal static class ClientLibraries
{
    private static readonly (string Prefix, ClientLibrary Library)[] Names =
    [
        (ClientSoftware.Sdk, ClientLibrary.Sdk),
        ("librdkafka", ClientLibrary.Librdkafka),
        ("rdkafka", ClientLibrary.Librdkafka),
        ("confluent-kafka-", ClientLibrary.Librdkafka),
        ("apache-kafka-java", ClientLibrary.Java),
        ("kafka-python", ClientLibrary.KafkaPython),
        ("aiokafka", ClientLibrary.Aiokafka),
        ("kgo", ClientLibrary.FranzGo),
        ("sarama", ClientLibrary.Sarama),
    ];

    /// <param name="name">The software name in ApiVersions, or a default client id.</param>
    public static ClientLibrary Named(string? name) =>
        Array.Find(Names, each => name?.StartsWith(each.Prefix, StringComparison.Ordinal) == true).Library;
}
