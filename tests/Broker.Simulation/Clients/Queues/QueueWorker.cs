using System.Buffers.Binary;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Protocol.Records;
using Broker.Simulation.Invariants.Clients;

namespace Broker.Simulation.Clients.Queues;

/// <summary>Fetches from an assigned partition, then accepts, releases, rejects or abandons each record.</summary>
/// <param name="epochAt">A partition's leader epoch on a broker, which share responses do not carry.</param>
/// <param name="transactor">Null for a worker that acknowledges outside transactions.</param>
internal sealed class QueueWorker(
    KafkaClient client,
    QueueMember member,
    QueueLedger ledger,
    Func<BrokerId, PartitionId, int?> epochAt,
    QueueTransactor? transactor)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    private int _sessions;

    private long Now => client.Time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Runs one share session, for a few fetches or until its first error.</summary>
    public async Task WorkAsync()
    {
        await client.PauseAsync(20);
        if (member.Assigned.Count == 0)
            return;

        PartitionId partition = member.Assigned[client.Random.Next(member.Assigned.Count)];
        if (await client.FindLeaderAsync(partition) is not { } leader)
            return;

        try
        {
            var session = new Session(await client.LinkAsync(leader), partition, $"{client.Name}-{++_sessions}");
            bool isHealthy = true;
            for (int left = client.Random.Next(1, 8); left > 0 && isHealthy; left--)
                isHealthy = await FetchAsync(session) is { } records && await ProcessAsync(session, records);
            if (!isHealthy)
                client.Forget(partition);
            await session.Link.AskAsync(session.Acknowledge(-1), 2, Timeout);
        }
        catch (LinkLostException)
        {
            client.Forget(partition);
        }
    }

    private static Dictionary<long, int> IdsByOffset(ReadOnlyMemory<byte> batches)
    {
        Dictionary<long, int> ids = [];
        using var reader = new RecordBatchReader();
        while (!batches.IsEmpty)
        {
            RecordBatchHeader header = RecordBatchHeader.Read(batches.Span);
            reader.Open(batches[..(int)header.SizeInBytes]);
            while (reader.TryRead(out RecordView record))
                ids.Add(header.BaseOffset.Value + record.OffsetDelta, BinaryPrimitives.ReadInt32BigEndian(record.Key));
            batches = batches[(int)header.SizeInBytes..];
        }

        return ids;
    }

    private async Task<List<QueueDelivery>?> FetchAsync(Session session)
    {
        PartitionId id = session.Partition;
        var request = new ShareFetchRequest
        {
            GroupId = QueueWorkload.Group,
            MemberId = session.MemberId,
            ShareSessionEpoch = session.Epoch++,
            MaxWaitMs = client.Random.Next(100),
            MinBytes = 1,
            MaxRecords = client.Random.Next(1, 20),
            BatchSize = 20,
            ShareAcquireMode = (sbyte)client.Random.Next(2),
            Topics = { new() { TopicId = id.Topic, Partitions = { new() { PartitionIndex = id.Index } } } },
        };
        (long requested, int? epoch) = (Now, epochAt(session.Link.Broker, id));
        ShareFetchResponse response = await session.Link.AskAsync(request, 2, Timeout);
        ShareFetchResponse.PartitionData data = response.Responses.FirstOrDefault()?.Partitions[0] ?? new();
        if (response.ErrorCode != ErrorCode.None || data.ErrorCode != ErrorCode.None)
            return null;

        epoch = epoch == epochAt(session.Link.Broker, id) ? epoch : null;
        Dictionary<long, int> ids = IdsByOffset(data.Records.Memory);
        List<QueueDelivery> records = [];
        foreach (ShareFetchResponse.AcquiredRange range in data.AcquiredRecords)
        {
            client.Note($"acquires {id.Index}@{range.FirstOffset}-{range.LastOffset} from {session.Link.Broker}");
            if (range.DeliveryCount is < 1 or > QueueWorkload.DeliveryLimit)
                client.Complain($"offset {range.FirstOffset} has the delivery count {range.DeliveryCount}");
            for (long offset = range.FirstOffset; offset <= range.LastOffset; offset++)
                records.Add(new QueueDelivery(ids[offset], offset, epoch, requested, Now));
        }

        records.ForEach(ledger.Delivered);
        return records;
    }

    private async Task<bool> ProcessAsync(Session session, List<QueueDelivery> records)
    {
        List<(QueueDelivery Record, QueueOutcome Outcome)> outcomes =
            [.. records.Where(_ => client.Queue.Chance(0.95)).Select(record => (record, DrawOutcome()))];
        if (outcomes.Count == 0)
            return true;

        await client.PauseAsync(client.Queue.Chance(0.05) ? QueueLedger.LockMs : 15);
        ShareAcknowledgeRequest request = session.Acknowledge(session.Epoch++);
        var partition = new ShareAcknowledgeRequest.AcknowledgePartition { PartitionIndex = session.Partition.Index };
        request.Topics.Add(new() { TopicId = session.Partition.Topic, Partitions = { partition } });
        foreach ((QueueDelivery record, QueueOutcome type) in outcomes)
        {
            partition.AcknowledgementBatches.Add(
                new() { FirstOffset = record.Offset, LastOffset = record.Offset, AcknowledgeTypes = { (sbyte)type } });
        }

        return transactor is null
            ? await AcknowledgeAsync(session, request, records, outcomes)
            : await transactor.RunAsync(session.Link, request, outcomes);
    }

    private async Task<bool> AcknowledgeAsync(
        Session session,
        ShareAcknowledgeRequest request,
        List<QueueDelivery> records,
        List<(QueueDelivery Record, QueueOutcome Outcome)> outcomes)
    {
        long sent = Now;
        ErrorCode error = ErrorCode.RequestTimedOut;
        try
        {
            ShareAcknowledgeResponse response = await session.Link.AskAsync(request, 2, Timeout);
            if (response.ErrorCode != ErrorCode.None)
                return false;
            error = response.Responses[0].Partitions[0].ErrorCode;
            records.ForEach(record => ledger.Held(record, sent));
            return error is ErrorCode.None or ErrorCode.InvalidRecordState;
        }
        finally
        {
            foreach ((QueueDelivery record, QueueOutcome outcome) in outcomes)
            {
                client.Note($"{outcome} of record {record.Id} at {session.Partition.Index}@{record.Offset}: {error}");
                if (error != ErrorCode.InvalidRecordState)
                    ledger.Acknowledged(record.Id, outcome, sent, error == ErrorCode.None ? Now : null);
            }
        }
    }

    private QueueOutcome DrawOutcome() => client.Random.Next(10) switch
    {
        0 => QueueOutcome.Reject,
        < 4 => QueueOutcome.Release,
        _ => QueueOutcome.Accept,
    };

    /// <param name="MemberId">Unique, so that a late request of an earlier session cannot release its locks.</param>
    private sealed record Session(KafkaLink Link, PartitionId Partition, string MemberId)
    {
        public int Epoch { get; set; }

        public ShareAcknowledgeRequest Acknowledge(int epoch) =>
            new() { GroupId = QueueWorkload.Group, MemberId = MemberId, ShareSessionEpoch = epoch };
    }
}
