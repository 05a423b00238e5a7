using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Protocol.Records;
using Broker.Replication;
using Broker.Server.Controller;
using Broker.Server.Partitions;
using Broker.Server.Partitions.Transactions;
using Broker.Server.Queues;
using Broker.Server.Queues.DeadLetters;
using Broker.Server.Queues.State;
using Broker.Server.Routing.Operations;
using Broker.Server.Services;
using Broker.Storage;

namespace Broker.Server.Routing.Calls;

/// <summary>
/// Routes calls during a rolling upgrade from feature level 8, whose brokers have no lanes. It supports the calls that
/// HTTP, dead letters and redrives need, as Kafka requests over tunnels and one peer call. No call waits for records.
/// </summary>
internal sealed class TunnelCalls(IClusterView cluster, TunnelPool tunnels, PeerMesh mesh) : IRemoteCalls
{
    /// <summary>The topic id and the big-endian partition precede dead letters. The response is a fault.</summary>
    private const int PrefixBytes = 20;

    public static readonly PeerCall<(PartitionId Id, ReadOnlyMemory<byte> Batch), PartitionFault> Call = new(
        PeerMethods.AppendDeadLetters,
        new(EncodeDeadLetters, DecodeDeadLetters),
        new(fault => new[] { (byte)fault }, body => (PartitionFault)body.Span[0]));

    public void Serve(DeadLetterSender deadLetters) => mesh.Serve(Call, async (_, request, _) =>
    {
        SharedBuffer buffer = SharedBuffer.Rent(request.Batch.Length);
        try
        {
            request.Batch.CopyTo(buffer.Memory);
            return await deadLetters.AppendAsync(request.Id, new(buffer, 0, buffer.Length, Exclusive: false));
        }
        finally
        {
            buffer.Release();
        }
    });

    public async Task<RoutedResult> CallAsync(BrokerRegistration broker, RoutedCall call)
    {
        if (cluster.Image.FindTopic(call.Topic)?.Name is not { } topic)
            return RoutedResult.Of(call, ErrorCode.UnknownTopicId);
        try
        {
            return call switch
            {
                ProduceCall produce => await ProduceAsync(broker, produce, topic),
                DeadLettersCall deadLetters => await AppendDeadLettersAsync(broker, deadLetters),
                ListOffsetsCall listOffsets => await ListOffsetsAsync(broker, listOffsets, topic),
                ReadCall read => await ReadAsync(broker, read),
                ReceiveCall receive => await ReceiveAsync(broker, receive),
                AcknowledgeCall acknowledge => await AcknowledgeAsync(broker, acknowledge),
                InitTransactionCall init => await InitTransactionAsync(broker, init),
                EndTransactionCall end => await EndTransactionAsync(broker, end),
                _ => RoutedResult.Of(call, ErrorCode.UnsupportedVersion, "Run 'broker cluster finalize' first."),
            };
        }
        catch (TunnelException failure)
        {
            ErrorCode error = failure.WasSent ? ErrorCode.NetworkException : ErrorCode.LeaderNotAvailable;
            return RoutedResult.Of(call, error, $"Broker {broker.Id} is unreachable: {failure.Message}");
        }
    }

    private static ReadOnlyMemory<byte> EncodeDeadLetters((PartitionId Id, ReadOnlyMemory<byte> Batch) request)
    {
        using var writer = new ProtocolWriter();
        writer.WriteRaw(request.Id.Topic.Value.ToByteArray());
        writer.WriteInt32(request.Id.Index);
        writer.WriteRaw(request.Batch);
        return writer.ToArray();
    }

    private static (PartitionId, ReadOnlyMemory<byte>) DecodeDeadLetters(ReadOnlyMemory<byte> body) =>
        (new(new(new Guid(body.Span[..16])), new ProtocolReader(body[16..]).ReadInt32()), body[PrefixBytes..]);

    private static sbyte IsolationOf(bool readCommitted) => (sbyte)(readCommitted ? 1 : 0);

    private static ReadOnlyMemory<byte> BytesOf(ProduceBatch batch) =>
        batch.Buffer.Memory.Slice(batch.Start, batch.Length);

    /// <summary>A fetch response lists only where aborted transactions begin. Each ends at its marker.</summary>
    private static AbortedTransaction[] AbortedIn(FetchResponse.PartitionData data)
    {
        if (data.AbortedTransactions is not { Count: > 0 } aborted)
            return [];
        var markers = StoredBatches.In(data.Records.Memory).Select(batch => RecordBatchHeader.Read(batch.Span))
            .Where(header => header.Attributes.IsControl).ToLookup(each => each.ProducerId, each => each.BaseOffset);
        return
        [
            .. aborted.Select(each => new AbortedTransaction(
                each.ProducerId,
                new Offset(each.FirstOffset),
                markers[each.ProducerId].FirstOrDefault(at => at.Value >= each.FirstOffset, new Offset(long.MaxValue)),
                default)),
        ];
    }

    private async Task<RoutedResult> AppendDeadLettersAsync(BrokerRegistration broker, DeadLettersCall call)
    {
        var request = (new PartitionId(call.Topic, call.Partition), BytesOf(call.Batch));
        PeerResult<PartitionFault> reply =
            await mesh.SendAsync(broker.Id, Call, request, call.Caller.Timeout, CancellationToken.None);
        PartitionFault fault = reply.IsOk ? reply.Value : PartitionFault.TimedOut;
        return RoutedResult.Of(call, FaultCode.OfProduce(fault), DeadLetterSender.Explain(fault));
    }

    private async Task<RoutedResult> ProduceAsync(BrokerRegistration broker, ProduceCall call, string topic)
    {
        var request = new ProduceRequest { Acks = -1, TimeoutMs = (int)call.Caller.Timeout.TotalMilliseconds };
        request.TopicData.Add().Name = topic;
        request.TopicData[0].PartitionData.Add(new() { Index = call.Partition, Records = BytesOf(call.Batch) });
        request.TransactionalId = call.Transaction?.Id;

        // From version 12 on, a transactional write adds its partition to the transaction.
        var result = (await tunnels.SendAsync(broker, call.Caller, request, 12)).Responses[0].PartitionResponses[0];
        return new(
            [new AppendResult(result.Index, result.ErrorCode, result.ErrorMessage) { BaseOffset = result.BaseOffset }]);
    }

    private async Task<RoutedResult> InitTransactionAsync(BrokerRegistration broker, InitTransactionCall call)
    {
        var request = new InitProducerIdRequest
        {
            TransactionalId = call.Claim.Id,
            TransactionTimeoutMs = (int)call.TransactionTimeout.TotalMilliseconds,
        };
        InitProducerIdResponse response = await tunnels.SendAsync(broker, call.Caller, request, 5);
        var claim = call.Claim with { Producer = response.ProducerId, Epoch = response.ProducerEpoch };
        return new([new TransactionResult(call.Partition, response.ErrorCode) { Next = claim }]);
    }

    private async Task<RoutedResult> EndTransactionAsync(BrokerRegistration broker, EndTransactionCall call)
    {
        var request = new EndTxnRequest
        {
            TransactionalId = call.Claim.Id,
            ProducerId = call.Claim.Producer,
            ProducerEpoch = call.Claim.Epoch,
            Committed = call.Commits,
        };
        EndTxnResponse response = await tunnels.SendAsync(broker, call.Caller, request, 5);
        var claim = call.Claim with { Producer = response.ProducerId, Epoch = response.ProducerEpoch };
        return new([new TransactionResult(call.Partition, response.ErrorCode) { Next = claim }]);
    }

    private async Task<RoutedResult> ListOffsetsAsync(BrokerRegistration broker, ListOffsetsCall call, string topic)
    {
        var request = new ListOffsetsRequest { IsolationLevel = IsolationOf(call.ReadCommitted) };
        request.Topics.Add().Name = topic;
        foreach ((int index, long timestamp) in call.Partitions)
            request.Topics[0].Partitions.Add(new() { PartitionIndex = index, Timestamp = timestamp });
        var found = (await tunnels.SendAsync(broker, call.Caller, request, 7)).Topics[0].Partitions;
        return new(
            [.. found.Select(each => new OffsetResult(each.PartitionIndex, each.ErrorCode) { Offset = each.Offset })]);
    }

    private async Task<RoutedResult> ReadAsync(BrokerRegistration broker, ReadCall call)
    {
        int maxBytes = call.Limits.MaxBytes;
        var request = new FetchRequest { MaxBytes = maxBytes, IsolationLevel = IsolationOf(call.ReadCommitted) };
        request.Topics.Add().TopicId = call.Topic;
        foreach ((int index, long offset) in call.Partitions)
        {
            request.Topics[0].Partitions.Add(
                new() { Partition = index, FetchOffset = offset, PartitionMaxBytes = maxBytes });
        }

        FetchResponse response = await tunnels.SendAsync(broker, call.Caller, request, 13);
        return response.ErrorCode != ErrorCode.None ? RoutedResult.Of(call, response.ErrorCode) : new(
        [
            .. response.Responses.SelectMany(topic => topic.Partitions).Select(data =>
                new LogReadResult(data.PartitionIndex, data.ErrorCode)
                {
                    Start = data.LogStartOffset,
                    End = call.ReadCommitted ? data.LastStableOffset : data.HighWatermark,
                    Aborted = AbortedIn(data),
                    Records = data.Records,
                }),
        ]);
    }

    private async Task<RoutedResult> ReceiveAsync(BrokerRegistration broker, ReceiveCall call)
    {
        const sbyte RecordLimit = 1;
        var request = new ShareFetchRequest
        {
            GroupId = call.Group,
            MemberId = call.Holder.ToString(),
            MaxBytes = call.Limits.MaxBytes,
            MaxRecords = call.Limits.MaxRecords,
            BatchSize = call.Limits.MaxRecords,
            ShareAcquireMode = RecordLimit,
        };
        request.Topics.Add().TopicId = call.Topic;
        foreach (ReadPosition each in call.Partitions)
            request.Topics[0].Partitions.Add().PartitionIndex = each.Partition;

        ShareFetchResponse response = await tunnels.SendAsync(broker, call.Caller, request, 2);
        if (response.ErrorCode != ErrorCode.None)
            return RoutedResult.Of(call, response.ErrorCode, response.ErrorMessage);
        return new(
        [
            .. response.Responses.SelectMany(topic => topic.Partitions).Select(data =>
                new ReceiveResult(data.PartitionIndex, data.ErrorCode, data.ErrorMessage)
                {
                    Ranges = data.AcquiredRecords
                        .Select(each => new AcquiredRange(each.FirstOffset, each.LastOffset, each.DeliveryCount))
                        .ToArray(),
                    Records = data.Records,
                    LockDurationMs = response.AcquisitionLockTimeoutMs,
                }),
        ]);
    }

    private async Task<RoutedResult> AcknowledgeAsync(BrokerRegistration broker, AcknowledgeCall call)
    {
        var request = new ShareAcknowledgeRequest
        {
            GroupId = call.Group,
            MemberId = call.Holder.ToString(),
            ShareSessionEpoch = 1,
            IsRenewAck = call.Acknowledgements[0].Type == AcknowledgeType.Renew,
        };
        request.Topics.Add().TopicId = call.Topic;
        ShareAcknowledgeRequest.AcknowledgePartition partition = request.Topics[0].Partitions.Add();
        partition.PartitionIndex = call.Partition;
        foreach (Acknowledgement each in call.Acknowledgements)
        {
            partition.AcknowledgementBatches.Add(new()
            {
                FirstOffset = each.First,
                LastOffset = each.Last,
                AcknowledgeTypes = { (sbyte)each.Type },
                IsUnread = each.IsUnread,
            });
        }

        ShareAcknowledgeResponse response = await tunnels.SendAsync(broker, call.Caller, request, 2);
        (ErrorCode error, string? message) = response.Responses is [{ Partitions: [var result] }]
            ? (result.ErrorCode, result.ErrorMessage)
            : (response.ErrorCode, response.ErrorMessage);
        bool isUnknown = error == ErrorCode.NotLeaderOrFollower;
        return RoutedResult.Of(call, isUnknown ? ErrorCode.RequestTimedOut : error, message);
    }
}
