using System.Text.Json.Serialization;
using Broker.Metadata.Exchanges;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Records;
using Broker.Replication;
using Broker.Server.Partitions;
using Broker.Server.Queues.State;
using Broker.Server.Queues.Transient;
using Broker.Server.Routing;
using Broker.Server.Security;
using Broker.Server.Services;
using Broker.Storage;

namespace Broker.Server.Queues.Admin;

/// <summary>
/// Reads the unfinished messages of a transient queue from its owner, without locking them. Callers authorize.
/// Thread-safe.
/// </summary>
internal sealed partial class TransientReader(PeerMesh mesh, TransientQueues transient)
{
    public static readonly PeerCall<TransientRead, TransientPage> Call = new(
        PeerMethods.TransientRead,
        PeerCodec.Json(ReaderJson.Default.TransientRead),
        PeerCodec.Json(ReaderJson.Default.TransientPage));

    /// <summary>A larger message is listed without its content, which would not fit in a call.</summary>
    public const int MaxMessageBytes = 4 << 20;

    /// <summary>What one call reads from the store, unless a single batch is larger.</summary>
    private const int PageBytes = 1 << 20;

    // The handler yields, because decoding a page must not stall the peer connection's reader.
    public void Serve() => mesh.Serve(Call, async (_, read, _) =>
    {
        await Task.Yield();
        return await ReadLocallyAsync(read);
    });

    /// <exception cref="AdminException">The queue has ended, or its owner is unavailable.</exception>
    public async Task<TransientPage> ReadAsync(CallContext call, QueueDeclaration queue, TransientRead read)
    {
        PeerResult<TransientPage> result = queue.Owner == mesh.Self.Broker
            ? new(PeerCallStatus.Ok, await ReadLocallyAsync(read))
            : await mesh.SendAsync(queue.Owner, Call, read, call.Timeout, call.Cancellation);
        string owner = $"Broker {queue.Owner}, which holds transient {queue},";
        return result switch
        {
            { Value: { Error: ErrorCode.None } page } => page,
            { Value.Error: ErrorCode.UnknownTopicOrPartition } =>
                throw new AdminException(ErrorCode.UnknownTopicOrPartition, $"Transient {queue} has ended."),
            { Value.Error: var error } => throw new AdminException(error, $"{owner} cannot read its files."),
            _ => throw new AdminException(ErrorCode.BrokerNotAvailable, $"{owner} did not respond."),
        };
    }

    private static TransientMessage MessageOf(in RecordView view, long offset, long timestamp, JobDetail job) =>
        view.Key.Length + view.Value.Length + view.HeaderBytes.Length > MaxMessageBytes
            ? new(offset, timestamp, job, null, null, 0, null)
            : new(
                offset, timestamp, job, view.HasKey ? view.Key.ToArray() : null,
                view.HasValue ? view.Value.ToArray() : null, view.HeaderCount, view.HeaderBytes.ToArray());

    /// <summary>Null if the message is finished.</summary>
    private static JobDetail? JobAt(SharePartition share, long offset)
    {
        using (share.Enter(out DeliveryMachine? machine))
        {
            JobDetail? job = machine is null ? null : JobDetail.At(machine, offset);
            return job is null || new RecordState(job.State).Status == RecordStatus.Finished ? null : job;
        }
    }

    /// <returns>The first offset that was not examined.</returns>
    private static long Decode(SharePartition share, LogSlices slices, TransientRead read, List<TransientMessage> into)
    {
        using var reader = new RecordBatchReader();
        foreach (ReadOnlyMemory<byte> batch in StoredBatches.In(slices))
        {
            RecordBatchHeader header = RecordBatchHeader.Read(batch.Span);
            for (reader.Open(batch); reader.TryRead(out RecordView view);)
            {
                long offset = header.BaseOffset.Value + view.OffsetDelta;
                if (into.Count == read.Limit)
                    return offset;
                if (offset >= read.Offset && JobAt(share, offset) is { } job)
                    into.Add(MessageOf(view, offset, StoredBatches.TimestampOf(header, view.TimestampDelta), job));
            }
        }

        return slices.NextOffset.Value;
    }

    private async Task<TransientPage> ReadLocallyAsync(TransientRead read)
    {
        if (transient.Find(new TopicId(read.Queue)) is not { } queue)
            return new(ErrorCode.UnknownTopicOrPartition, [], 0, 0);
        if (read.IsUse)
            queue.Touch();
        long end = queue.Store.EndOf(readCommitted: false);
        if (read.Offset >= end)
            return new(ErrorCode.None, [], end, end);
        using var slices = new LogSlices();
        FetchOutcome outcome = await queue.Store.ReadAsync(read.Offset, PageBytes, readCommitted: false, slices);
        if (outcome.Fault != PartitionFault.None)
            return new(ErrorCode.KafkaStorageError, [], 0, 0);
        List<TransientMessage> messages = [];
        long next = Decode(queue.Share, slices, read, messages);
        return new(ErrorCode.None, [.. messages], next, end);
    }

    // The generated writer would turn a null array of bytes into an empty one.
    [JsonSourceGenerationOptions(GenerationMode = JsonSourceGenerationMode.Metadata)]
    [JsonSerializable(typeof(TransientRead))]
    [JsonSerializable(typeof(TransientPage))]
    private sealed partial class ReaderJson : JsonSerializerContext;
}

/// <param name="IsUse">The read restarts the wait for the queue's expiry.</param>
internal sealed record TransientRead(Guid Queue, long Offset, int Limit, bool IsUse);

/// <param name="Next">The first offset that was not examined.</param>
/// <param name="End">The offset of the queue's next message.</param>
internal sealed record TransientPage(ErrorCode Error, TransientMessage[] Messages, long Next, long End);

/// <param name="Headers">Null if the message exceeds <see cref="TransientReader.MaxMessageBytes"/>.</param>
internal sealed record TransientMessage(
    long Offset, long Timestamp, JobDetail Job, byte[]? Key, byte[]? Value, int HeaderCount, byte[]? Headers)
{
    public IncomingRecord ToRecord() => new(0, Offset, Timestamp)
    {
        Key = Key is null ? default(ReadOnlyMemory<byte>?) : Key,
        Value = Value is null ? default(ReadOnlyMemory<byte>?) : Value,
        HeaderCount = HeaderCount,
        HeaderBytes = Headers,
        DeliveryCount = new RecordState(Job.State).Deliveries,
    };
}
