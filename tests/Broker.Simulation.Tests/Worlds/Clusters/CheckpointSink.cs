using System.Buffers.Binary;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Protocol.Records;
using Broker.Simulation.Clients;
using Xunit;

namespace Broker.Simulation.Tests.Worlds.Clusters;

/// <summary>Sends the requests of one subtask of Flink's exactly-once sink, with one record per checkpoint.</summary>
/// <param name="isV2">Whether it uses version 2 of the transaction protocol.</param>
internal sealed class CheckpointSink(KafkaClient client, string topic, PartitionId partition, bool isV2)
{
    /// <summary>Commits the checkpoints 1 to <paramref name="last"/>, and restarts from some of them.</summary>
    public async Task RunAsync(string series, int last)
    {
        for (int checkpoint = 1; checkpoint <= last; checkpoint++)
        {
            Writer writer = await InitAsync($"{series}-{checkpoint}");
            Assert.Equal(ErrorCode.None, await WriteAsync(writer, checkpoint));
            bool restarts = client.Queue.Chance(0.1);
            if (!restarts || client.Queue.Chance(0.5))
                Assert.Equal(ErrorCode.None, await CommitAsync(writer));
            if (!restarts)
                continue;

            Writer zombie = await InitAsync($"{series}-{checkpoint + 1}");
            Assert.Equal(ErrorCode.None, await WriteAsync(zombie, -checkpoint));
            await client.PauseAsync(200);

            // The new run commits its checkpoint again, and aborts later ones until it finds an unused id.
            Assert.Equal(ErrorCode.None, await CommitAsync(writer));
            int probe = checkpoint + 1;
            while ((await InitAsync($"{series}-{probe}")).Epoch > 0)
                probe++;
            Assert.Equal(ErrorCode.ProducerFenced, await CommitAsync(zombie));
        }
    }

    public async Task<Writer> InitAsync(string id)
    {
        var request = new InitProducerIdRequest { TransactionalId = id, TransactionTimeoutMs = 900_000 };
        var log = new TransferLog(client, id);
        InitProducerIdResponse response = await RetryAsync(() => log.AskAsync(request, 4), each => each.ErrorCode);
        Assert.Equal(ErrorCode.None, response.ErrorCode);
        return new Writer(id, response.ProducerId, response.ProducerEpoch, log);
    }

    /// <param name="adds">False sends a late batch, without a transaction of protocol version 1.</param>
    public async Task<ErrorCode> WriteAsync(Writer writer, long number, int sequence = 0, bool adds = true)
    {
        if (adds && !isV2)
        {
            var add = new AddPartitionsToTxnRequest();
            (add.TransactionalId, add.ProducerId, add.ProducerEpoch, _) = writer;
            add.Topics.Add().Name = topic;
            add.Topics[0].Partitions.Add(partition.Index);
            Assert.Equal(ErrorCode.None, await CallAsync(
                () => writer.Log.AskAsync(add, 3), each => each.Results[0].Results[0].PartitionErrorCode));
        }

        byte[] value = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(value, number);
        using var builder = new RecordBatchBuilder();
        builder.Append(1_900_000_000_000, null, value);
        var request = new ProduceRequest { Acks = -1, TimeoutMs = 1500, TransactionalId = writer.Id };
        request.TopicData.Add().Name = topic;
        ProduceRequest.PartitionProduceData data = request.TopicData[0].PartitionData.Add();
        data.Index = partition.Index;
        data.Records = builder.Build(writer.Producer, writer.Epoch, sequence, isTransactional: true).ToArray();
        return await CallAsync(
            () => writer.Log.AskLeaderAsync(partition, topic, request, (short)(isV2 ? 12 : 9)),
            each => each.Responses[0].PartitionResponses[0].ErrorCode);
    }

    public Task<ErrorCode> CommitAsync(Writer writer)
    {
        var request = new EndTxnRequest { Committed = true };
        (request.TransactionalId, request.ProducerId, request.ProducerEpoch, _) = writer;
        return CallAsync(() => writer.Log.AskAsync(request, (short)(isV2 ? 5 : 3)), each => each.ErrorCode);
    }

    /// <summary>Waits until no transaction is open, and returns the committed records.</summary>
    public async Task<List<long>> ReadAsync()
    {
        while (true)
        {
            if (await new CommittedReader(client, topic).ReadAsync(partition) is (var numbers, false))
                return numbers;
            await client.PauseAsync(50);
        }
    }

    private async Task<ErrorCode> CallAsync<T>(Func<Task<T?>> send, Func<T, ErrorCode> errorOf)
        where T : class => errorOf(await RetryAsync(send, errorOf));

    private async Task<T> RetryAsync<T>(Func<Task<T?>> send, Func<T, ErrorCode> errorOf)
        where T : class
    {
        while (true)
        {
            if (await send() is { } response && !TransferLog.Later.Contains(errorOf(response)))
                return response;
            await client.PauseAsync(20);
        }
    }

    public sealed record Writer(string Id, ProducerId Producer, short Epoch, TransferLog Log);
}
