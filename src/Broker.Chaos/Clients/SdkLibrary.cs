using Broker.Chaos.Clusters;
using Broker.Client;
using Broker.Model;

namespace Broker.Chaos.Clients;

/// <summary>Our own SDK.</summary>
/// <param name="connection">The address and credentials.</param>
/// <param name="patience">For how long a writer tries to have a record written; some seconds if not given.</param>
internal sealed class SdkLibrary(ClientOptions connection, TimeSpan? patience = null) : IClientLibrary
{
    private static readonly TimeSpan RequestLimit = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan OperationLimit = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan SessionLimit = TimeSpan.FromSeconds(6);

    public string Name => Protocol == RebalanceProtocol.Classic ? "native-classic" : "native";

    public RebalanceProtocol Protocol { get; init; } = RebalanceProtocol.Auto;

    /// <summary>The format of writers and readers; null for <see cref="RecordValue"/>.</summary>
    public IRecordFormat? Format { get; init; }

    public string? LacksGroups => null;

    public string? LacksTransactions => null;

    public ClientOptions Connection => connection;

    private ClientOptions Options =>
        connection with { RequestTimeout = RequestLimit, OperationTimeout = OperationLimit };

    public Task<IRecordWriter> CreateWriterAsync() => CreateWriterAsync(new());

    public Task<IRecordWriter> CreateUnbatchedWriterAsync() => CreateWriterAsync(new() { BatchBytes = 1 });

    public async Task<IRecordReader> CreateReaderAsync(IReadOnlyDictionary<TopicPartition, long> from)
    {
        BrokerClient client = await ConnectAsync();
        Consumer consumer = client.CreateConsumer(new() { Isolation = Isolation.ReadCommitted });
        SdkReader reader = new(client, consumer, Format);
        try
        {
            await consumer.AssignAsync(from.ToDictionary(each => each.Key, each => StartAt(each.Value)));
            return reader;
        }
        catch (Exception failure) when (failure is RequestException or UnreachableException)
        {
            await reader.DisposeAsync();
            throw new InDoubtException(failure.Message, failure);
        }
    }

    public async Task<IGroupMember> CreateMemberAsync(string group, IEnumerable<string> topics) => new SdkMember(
        await ConnectAsync(),
        new() { GroupId = group, Protocol = Protocol, AutoCommit = false, SessionTimeout = SessionLimit },
        topics);

    public ITransactor CreateTransactor(string id) => new SdkTransactor(BrokerClient.Create(Options), new()
    {
        TransactionalId = id,
        TransactionTimeout = OperationLimit,
        DeliveryTimeout = OperationLimit,
        Linger = TimeSpan.Zero,
    });

    private async Task<IRecordWriter> CreateWriterAsync(ProducerOptions options)
    {
        BrokerClient client = await ConnectAsync();
        options = options with { DeliveryTimeout = patience ?? OperationLimit, Linger = TimeSpan.Zero };
        return new SdkWriter(client, client.CreateProducer(options), Format);
    }

    private async Task<BrokerClient> ConnectAsync()
    {
        try
        {
            return await BrokerClient.ConnectAsync(Options);
        }
        catch (Exception failure) when (failure is RequestException or UnreachableException)
        {
            throw new InDoubtException(failure.Message, failure);
        }
    }

    private static StartPosition StartAt(long offset) => offset switch
    {
        Position.End => StartPosition.Latest,
        Position.Beginning => StartPosition.Earliest,
        _ => StartPosition.At(new Offset(offset)),
    };
}
