using Broker.Chaos.Clients;
using Broker.Chaos.Clusters;
using Broker.Client;
using Confluent.Kafka;
using TopicPartition = Broker.Model.TopicPartition;

namespace Broker.Chaos.Harness.Clients;

/// <summary>librdkafka by way of Confluent.Kafka.</summary>
/// <param name="connection">The address and credentials.</param>
/// <param name="patience">For how long a writer tries to have a record written; some seconds if not given.</param>
internal sealed class RdkafkaLibrary(ClientOptions connection, TimeSpan? patience = null) : IClientLibrary
{
    private const int OperationMs = 10_000;
    private const int RequestMs = 5_000;
    private const int SessionMs = 6_000;

    public string Name => "librdkafka";

    /// <summary>How long a fetch waits for records. The library's own default is 500.</summary>
    public int FetchWaitMs { get; init; } = 100;

    public string? LacksGroups => null;

    public string? LacksTransactions => null;

    public ClientOptions Connection => connection;

    public Task<IRecordWriter> CreateWriterAsync() =>
        Task.FromResult<IRecordWriter>(new RdkafkaWriter(new ProducerConfig(Settings())
        {
            EnableIdempotence = true,
            LingerMs = 0,
            MessageTimeoutMs = (int?)patience?.TotalMilliseconds ?? OperationMs,
            RequestTimeoutMs = RequestMs,
        }));

    public async Task<IRecordReader> CreateReaderAsync(IReadOnlyDictionary<TopicPartition, long> from) =>
        await RdkafkaReader.OpenAsync(
            new ConsumerConfig(Settings())
            {
                GroupId = "reads-without-a-group",
                CheckCrcs = true,
                EnableAutoCommit = false,
                EnableAutoOffsetStore = false,

                IsolationLevel = IsolationLevel.ReadCommitted,

                // An offset that is not there is to be seen, not to be jumped over.
                AutoOffsetReset = AutoOffsetReset.Error,
                FetchWaitMaxMs = FetchWaitMs,
            },
            from,
            TimeSpan.FromMilliseconds(OperationMs));

    public Task<IGroupMember> CreateMemberAsync(string group, IEnumerable<string> topics) =>
        Task.FromResult<IGroupMember>(new RdkafkaMember(
            new ConsumerConfig(Settings())
            {
                GroupId = group,
                CheckCrcs = true,
                EnableAutoCommit = false,
                EnableAutoOffsetStore = false,
                AutoOffsetReset = AutoOffsetReset.Earliest,
                IsolationLevel = IsolationLevel.ReadCommitted,
                SessionTimeoutMs = SessionMs,
                HeartbeatIntervalMs = SessionMs / 6,
                FetchWaitMaxMs = FetchWaitMs,
            },
            topics));

    public ITransactor CreateTransactor(string id) => new RdkafkaTransactor(new ProducerConfig(Settings())
    {
        TransactionalId = id,
        TransactionTimeoutMs = OperationMs,
        LingerMs = 0,
        MessageTimeoutMs = OperationMs,
        RequestTimeoutMs = RequestMs,
    });

    /// <summary>What all clients of a run have in common, also those that a workload makes by itself.</summary>
    public ClientConfig Settings() => new(Security())
    {
        BootstrapServers = string.Join(',', connection.BootstrapServers),
        SocketTimeoutMs = RequestMs,
        ReconnectBackoffMaxMs = 1000,
        LogThreadName = false,
    };

    /// <summary>Marks a record that librdkafka could not parse as corrupt.</summary>
    public static InDoubtException ReadFailure(KafkaException failure) => new(
        failure.Error.Reason,
        failure is ConsumeException { Error.Code: ErrorCode.Local_BadMsg or ErrorCode.Local_BadCompression }
            ? new InvalidDataException(failure.Message, failure)
            : failure);

    private Dictionary<string, string> Security() =>
        connection is not { Tls.CaFile: { } authority, Sasl: { Username: { } user, Password: { } password } }
            ? []
            : new()
            {
                ["security.protocol"] = "SASL_SSL",
                ["ssl.ca.location"] = authority,
                ["sasl.mechanism"] = "SCRAM-SHA-256",
                ["sasl.username"] = user,
                ["sasl.password"] = password,
            };
}
