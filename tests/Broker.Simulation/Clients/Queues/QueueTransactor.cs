using System.Buffers.Binary;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Protocol.Records;
using Broker.Simulation.Invariants.Clients;

namespace Broker.Simulation.Clients.Queues;

/// <summary>
/// Acknowledges a worker's records in a transaction that writes one result for each accepted record. The transaction
/// commits, aborts, times out, or is abandoned and then fenced. Some are aborted with the acknowledgement in flight.
/// </summary>
internal sealed class QueueTransactor(KafkaClient client, QueueLedger ledger, Func<PartitionId> results)
{
    private const int Attempts = 8;
    private const int ShortTimeoutMs = 300;
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    private readonly TransferLog _log = new(client, client.Name);
    private ProducerId _producer = ProducerId.None;
    private short _epoch;
    private bool _needsEpoch = true;

    private long Now => client.Time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Returns whether the share session can continue.</summary>
    public async Task<bool> RunAsync(
        KafkaLink link, ShareAcknowledgeRequest request, List<(QueueDelivery Record, QueueOutcome Outcome)> outcomes)
    {
        if (_needsEpoch && !await InitAsync())
            return false;

        _needsEpoch = true;
        (request.TransactionalId, request.ProducerId, request.ProducerEpoch) = (client.Name, _producer, _epoch);
        long[] written =
            [.. outcomes.Where(each => each.Outcome == QueueOutcome.Accept).Select(e => ledger.AddResult(e.Record.Id))];
        long sent = Now;
        Task<ErrorCode> acknowledging = AcknowledgeAsync(link, request);
        if (client.Queue.Chance(0.1))
        {
            await client.PauseAsync(3);
            await EndAsync(commit: false);
            return await acknowledging == ErrorCode.None;
        }

        bool isWritten = written.Length == 0 || await WriteAsync(written);
        ErrorCode error = await acknowledging;
        client.Note($"holds {string.Join(' ', outcomes.Select(each => $"{each.Record.Id}:{each.Outcome}"))}: {error}");
        if (client.Queue.Chance(0.1))
            await client.PauseAsync(2 * QueueLedger.LockMs);
        if (client.Queue.Chance(0.05))
            return error == ErrorCode.None;

        bool commit = isWritten && error == ErrorCode.None && client.Queue.Chance(0.8);
        if (commit)
            ledger.Committing(written, isConfirmed: false);
        if (await EndAsync(commit) && commit)
        {
            ledger.Committing(written, isConfirmed: true);
            outcomes.ForEach(each => ledger.Acknowledged(each.Record.Id, each.Outcome, sent, Now));
        }

        return error is ErrorCode.None or ErrorCode.InvalidRecordState;
    }

    private static async Task<ErrorCode> AcknowledgeAsync(KafkaLink link, ShareAcknowledgeRequest request)
    {
        try
        {
            ShareAcknowledgeResponse response = await link.AskAsync(request, 2, Timeout);
            return response.Responses is [var only] ? only.Partitions[0].ErrorCode : response.ErrorCode;
        }
        catch (LinkLostException)
        {
            return ErrorCode.NetworkException;
        }
    }

    private async Task<bool> InitAsync()
    {
        var request = new InitProducerIdRequest
        {
            TransactionalId = client.Name,
            TransactionTimeoutMs = client.Queue.Chance(0.3) ? ShortTimeoutMs : 3000,
        };
        if (await _log.AskAsync(request, 4) is not { ErrorCode: ErrorCode.None } response)
            return false;
        (_producer, _epoch) = (response.ProducerId, response.ProducerEpoch);
        return true;
    }

    private async Task<bool> WriteAsync(long[] written)
    {
        using var batch = new RecordBatchBuilder();
        foreach (long result in written)
        {
            byte[] value = new byte[sizeof(long)];
            BinaryPrimitives.WriteInt64BigEndian(value, result);
            batch.Append(Now, null, value);
        }

        var request = new ProduceRequest { Acks = -1, TimeoutMs = 1500, TransactionalId = client.Name };
        byte[] records = batch.Build(_producer, _epoch, 0, isTransactional: true).ToArray();
        request.TopicData.Add(new() { Name = QueueWorkload.Results, PartitionData = { new() { Records = records } } });
        return await RetryAsync(async () => (await _log.AskLeaderAsync(results(), QueueWorkload.Results, request, 12))
            ?.Responses[0].PartitionResponses[0].ErrorCode);
    }

    private async Task<bool> EndAsync(bool commit)
    {
        var request = new EndTxnRequest
        {
            TransactionalId = client.Name,
            ProducerId = _producer,
            ProducerEpoch = _epoch,
            Committed = commit,
        };
        EndTxnResponse? response = null;
        if (!await RetryAsync(async () => (response = await _log.AskAsync(request, 5))?.ErrorCode))
            return false;
        (_producer, _epoch, _needsEpoch) = (response!.ProducerId, response.ProducerEpoch, false);
        client.Note(commit ? "has committed" : "has aborted");
        return true;
    }

    private async Task<bool> RetryAsync(Func<Task<ErrorCode?>> send)
    {
        for (int left = Attempts; left > 0; left--)
        {
            if (await send() is { } error && !TransferLog.Later.Contains(error))
                return error == ErrorCode.None;
            await client.PauseAsync(40);
        }

        return false;
    }
}
