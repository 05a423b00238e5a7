using System.Buffers;
using Broker.Protocol;
using Broker.Protocol.Records;
using Broker.Server.Queues;
using Broker.Server.Queues.State;
using Broker.Server.Routing.Calls;
using Broker.Server.Routing.Operations;
using Broker.Server.Routing.Writing;
using Broker.Server.Security;
using Broker.Storage;

namespace Broker.Server.Routing.Transient;

/// <summary>Calls the owner of a transient queue for an authorized caller. Thread-safe.</summary>
internal sealed class TransientClient(LeaderCalls leaders, CallContext caller, Destination queue, Guid holder = default)
{
    /// <summary>One attempt. Messages arrive in the order of the calls.</summary>
    public async Task<ProduceResult[]> AppendAsync(IReadOnlyList<OutgoingRecord> records)
    {
        SharedBuffer buffer = Encode(records);
        TransientAppendCall call = new(caller, queue.Id, [default], new(buffer, 0, buffer.Length, Exclusive: false));
        var result = (QueueResult)(await leaders.CallAsync(queue.Owner!.Value, call)).Parts[0];
        buffer.Release();
        if (result.Failure is { } error)
            return WriteRequest.Failed(records.Count, error);
        var results = new ProduceResult[records.Count];
        foreach (AcquiredRange refused in result.Ranges)
            results[refused.First] = new(0, -1, RouteError.TooLong);
        return results;
    }

    /// <summary>Retries until the caller's timeout, while the owner is unreachable and the queue exists.</summary>
    public async Task<(QueueResult Result, List<IncomingRecord> Records)> CallAsync(
        TransientAction action,
        PollLimits limits = default,
        IReadOnlyList<Acknowledgement>? outcomes = null,
        CancellationToken stop = default)
    {
        TransientCall call = new(caller with { Cancellation = stop }, queue.Id, [new(0, (long)action)], holder)
        {
            Limits = limits,
            Acknowledgements = outcomes ?? [],
        };
        long deadline = leaders.Deadlines.After(caller.Timeout);
        for (int attempt = 0; ; attempt++)
        {
            using RoutedResult response = await leaders.CallAsync(queue.Owner!.Value, call);
            var result = (QueueResult)response.Parts[0];
            if (result.Error is not (ErrorCode.LeaderNotAvailable or ErrorCode.NetworkException))
                return (result, Decode(result));
            if (leaders.Cluster.Image.Topology.FindQueue(queue.Id) is null)
                return (new(0, ErrorCode.UnknownTopicOrPartition, "The queue was lost with its broker."), []);
            if (leaders.Stopping.IsCancellationRequested)
                return (new(0, RouteError.Stopping.Code, RouteError.Stopping.Message), []);

            // The end of a lane has released the holder's messages and detached it.
            bool isMoot = action is TransientAction.Settle or TransientAction.Detach && attempt > 0;
            if (isMoot || !await leaders.PauseAsync(attempt + 3, deadline, maxMs: 500) || stop.IsCancellationRequested)
                return (result with { Error = ErrorCode.LeaderNotAvailable }, []);
        }
    }

    /// <summary>Requeues the holder's messages. If the call is lost, the end of its lane does that.</summary>
    public void Release() => _ = leaders.CallAsync(queue.Owner!.Value, new ReleaseLocksCall(caller, holder));

    private static SharedBuffer Encode(IReadOnlyList<OutgoingRecord> records)
    {
        using var builder = new RecordBatchBuilder();
        var bytes = new ArrayBufferWriter<byte>();
        foreach (OutgoingRecord record in records)
        {
            builder.Reset();
            builder.Append(0, record.Key, record.Value, record.Headers);
            bytes.Write(builder.Build().Span);
        }

        SharedBuffer buffer = SharedBuffer.Rent(bytes.WrittenCount);
        bytes.WrittenSpan.CopyTo(buffer.Span);
        return buffer;
    }

    private static List<IncomingRecord> Decode(QueueResult result)
    {
        List<IncomingRecord> records = [];
        using var reader = new RecordBatchReader();
        foreach ((var batch, AcquiredRange range) in StoredBatches.In(result.Records.Memory).Zip(result.Ranges))
        {
            reader.Open(batch);
            reader.TryRead(out RecordView view);
            records.Add(IncomingRecord.Of(view, range.First) with { DeliveryCount = range.DeliveryCount });
        }

        return records;
    }
}
