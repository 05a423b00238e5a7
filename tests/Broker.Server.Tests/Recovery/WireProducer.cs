using System.Text;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Protocol.Records;
using Broker.Server.Tests.Node;
using Xunit;

namespace Broker.Server.Tests.Recovery;

/// <summary>A producer that sends librdkafka's requests, and so keeps its epoch across transactions.</summary>
/// <param name="id">Null for an idempotent producer.</param>
internal sealed class WireProducer(RecoveredBroker broker, string? id)
{
    private readonly Dictionary<string, int> _sequences = [];

    public ProducerId Id { get; private set; } = ProducerId.None;

    public short Epoch { get; private set; } = -1;

    public static async Task<WireProducer> StartAsync(RecoveredBroker broker, string? id)
    {
        var producer = new WireProducer(broker, id);
        if (id is not null)
            await broker.AskAsync(new FindCoordinatorRequest { Key = id, KeyType = 1 }, 2, each => each.ErrorCode);
        Assert.Equal(ErrorCode.None, await producer.InitAsync());
        return producer;
    }

    public async Task<ErrorCode> InitAsync()
    {
        var request = new InitProducerIdRequest
        {
            TransactionalId = id,
            TransactionTimeoutMs = 600_000,
            ProducerId = Id,
            ProducerEpoch = Epoch,
        };
        InitProducerIdResponse response = await broker.AskAsync(request, 4, each => each.ErrorCode);
        if (response.ErrorCode == ErrorCode.None)
            (Id, Epoch) = (response.ProducerId, response.ProducerEpoch);
        _sequences.Clear();
        return response.ErrorCode;
    }

    public void BumpEpoch()
    {
        Epoch++;
        _sequences.Clear();
    }

    public async Task<ErrorCode> AddAsync(string topic)
    {
        var request = new AddPartitionsToTxnRequest { TransactionalId = id!, ProducerId = Id, ProducerEpoch = Epoch };
        var entry = request.Topics.Add();
        entry.Name = topic;
        entry.Partitions.Add(0);
        return ErrorOf(await broker.AskAsync(request, 2, ErrorOf));

        static ErrorCode ErrorOf(AddPartitionsToTxnResponse each) => each.Results[0].Results[0].PartitionErrorCode;
    }

    /// <summary>Takes the next sequence.</summary>
    public ProduceRequest Next(string topic, string value)
    {
        using var builder = new RecordBatchBuilder();
        builder.Append(DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(), null, Encoding.UTF8.GetBytes(value));
        int sequence = _sequences.GetValueOrDefault(topic);
        _sequences[topic] = sequence + 1;
        var request = new ProduceRequest { TransactionalId = id, Acks = -1, TimeoutMs = 5000 };
        ProduceRequest.TopicProduceData data = request.TopicData.Add();
        data.Name = topic;
        data.PartitionData.Add().Records =
            new RecordBytes(builder.Build(Id, Epoch, sequence, isTransactional: id is not null).ToArray());
        return request;
    }

    public async Task<ErrorCode> SendAsync(ProduceRequest request) => TopicClient.AnswerIn(
        await broker.AskAsync(request, 7, each => TopicClient.AnswerIn(each).ErrorCode)).ErrorCode;

    public async Task WriteAsync(string topic, string value)
    {
        if (id is not null)
            Assert.Equal(ErrorCode.None, await AddAsync(topic));
        Assert.Equal(ErrorCode.None, await SendAsync(Next(topic, value)));
    }

    public async Task WriteOffsetAsync(string group, string topic, long offset)
    {
        await broker.AskAsync(new FindCoordinatorRequest { Key = group }, 2, each => each.ErrorCode);
        AddOffsetsToTxnRequest add =
            new() { TransactionalId = id!, ProducerId = Id, ProducerEpoch = Epoch, GroupId = group };
        Assert.Equal(ErrorCode.None, (await broker.AskAsync(add, 2, each => each.ErrorCode)).ErrorCode);
        TxnOffsetCommitRequest commit =
            new() { TransactionalId = id!, ProducerId = Id, ProducerEpoch = Epoch, GroupId = group };
        var entry = commit.Topics.Add();
        (entry.Name, entry.Partitions.Add().CommittedOffset) = (topic, offset);
        Assert.Equal(ErrorCode.None, ErrorOf(await broker.AskAsync(commit, 3, ErrorOf)));

        static ErrorCode ErrorOf(TxnOffsetCommitResponse each) => each.Topics[0].Partitions[0].ErrorCode;
    }

    public async Task<ErrorCode> EndAsync(bool commit)
    {
        EndTxnRequest request =
            new() { TransactionalId = id!, ProducerId = Id, ProducerEpoch = Epoch, Committed = commit };
        return (await broker.AskAsync(request, 2, each => each.ErrorCode)).ErrorCode;
    }
}
