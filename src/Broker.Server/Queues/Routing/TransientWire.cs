using System.Buffers;
using Broker.Model;
using Broker.Protocol.Records;
using Broker.Server.Partitions;
using Broker.Server.Queues.State;
using Broker.Server.Routing;
using Broker.Server.Routing.Calls;
using Broker.Server.Routing.Operations;
using Broker.Server.Routing.Reading;
using Broker.Server.Security;
using Broker.Storage;

namespace Broker.Server.Queues.Routing;

/// <summary>
/// Between brokers, all calls to a transient queue except appends share one kind, and have their operation in the
/// offset. Each message has its own batch, range and acknowledgement. This class translates that format, so no other
/// code knows it.
/// </summary>
internal static class TransientWire
{
    private enum Operation
    {
        Count = 0,
        Purge = 1,
        Consume = 2,
        ConsumeExclusively = 3,
        Get = 4,
        Settle = 5,
        Detach = 6,
        End = 10,
        EndIfUnused = 11,
    }

    public static bool Carries(RoutedCall call) => call is { Owner: not null } and not AppendCall;

    public static (ReadPosition[] Partitions, CallFields Fields) Encode(RoutedCall routed)
    {
        (Operation operation, CallFields fields) = routed switch
        {
            ReceiveCall call => (
                call.Traits.HasFlag(ConsumerTraits.Passive) ? Operation.Get
                : call.Traits.HasFlag(ConsumerTraits.Exclusive) ? Operation.ConsumeExclusively
                : Operation.Consume,
                new(Holder: call.Holder, Limits: call.Limits, Priority: call.Priority)),
            AcknowledgeCall call =>
                (Operation.Settle, new(Holder: call.Holder, Acknowledgements: [.. Singly(call.Acknowledgements)])),
            DetachCall call => (Operation.Detach, new(Holder: call.Holder)),
            CountCall call => (Operation.Count, new(Group: "", ReadCommitted: call.AwaitsPending)),
            EndQueueCall call =>
                (call.IfUnused ? Operation.EndIfUnused : Operation.End, new(Group: "", ReadCommitted: call.IfEmpty)),
            _ => (Operation.Purge, new CallFields(Group: "")),
        };
        return ([new(0, (long)operation)], fields);
    }

    public static RoutedCall Decode(in CallFields fields, CallContext caller, TopicId queue, ReadPosition[] partitions)
    {
        (var operation, ReadPosition[] only) = ((Operation)partitions[0].Offset, ReadPosition.All(1));
        RoutedCall call = operation switch
        {
            Operation.Count => new CountCall(caller, queue, only, "", AwaitsPending: fields.ReadCommitted),
            Operation.Purge => new PurgeCall(caller, queue, only),
            Operation.End or Operation.EndIfUnused => new EndQueueCall(
                caller, queue, only, IfUnused: operation == Operation.EndIfUnused, IfEmpty: fields.ReadCommitted),
            Operation.Settle => new AcknowledgeCall(
                caller, queue, only, "", fields.Holder, [.. fields.Acknowledgements.OrderBy(each => each.First)]),
            Operation.Detach => new DetachCall(caller, queue, only, "", fields.Holder),
            >= Operation.Consume and <= Operation.Get => new ReceiveCall(caller, queue, only, "", fields.Holder, true)
            {
                Limits = fields.Limits,
                Priority = fields.Priority,
                Traits = ConsumerTraits.Concurrent | (operation == Operation.Get ? ConsumerTraits.Passive
                    : operation == Operation.Consume ? ConsumerTraits.None
                    : ConsumerTraits.Exclusive),
            },
            _ => new UnsupportedCall(CallKind.Transient, caller, queue, only),
        };
        return call with { Owner = BrokerId.None };
    }

    public static IEnumerable<Acknowledgement> Singly(IEnumerable<Acknowledgement> ranges) =>
        from range in ranges
        from index in Enumerable.Range(0, (int)(range.Last - range.First + 1))
        select range with { First = range.First + index, Last = range.First + index, Error = null };

    /// <summary>The caller must release the buffer.</summary>
    public static ProduceBatch Encode(IReadOnlyList<OutgoingRecord> records, bool isForPeer)
    {
        using var builder = new RecordBatchBuilder();
        var bytes = new ArrayBufferWriter<byte>();
        for (int i = 0; i < records.Count; i++)
        {
            builder.Append(0, records[i].Key, records[i].Value, records[i].Headers);
            if (!isForPeer && i + 1 < records.Count)
                continue;
            bytes.Write(builder.Build().Span);
            builder.Reset();
        }

        SharedBuffer buffer = SharedBuffer.Rent(bytes.WrittenCount);
        bytes.WrittenSpan.CopyTo(buffer.Span);
        return new(buffer, 0, buffer.Length, Exclusive: false);
    }

    /// <summary>Disposes the result if it replaces it. On the wire, a first delivery has a count of 0.</summary>
    public static RoutedResult Encode(RoutedCall call, RoutedResult result)
    {
        if (call.Owner is null || result.Parts is not [ReceiveResult { Ranges.Count: > 0 } part])
            return result;
        using var reader = new RecordBatchReader();
        using var builder = new RecordBatchBuilder();
        var bytes = new ArrayBufferWriter<byte>(part.Records.Length);
        (List<AcquiredRange> messages, int range) = ([], 0);
        foreach (ReadOnlyMemory<byte> batch in RecordDecoder.BatchesOf(part))
        {
            long first = RecordBatchHeader.Read(batch.Span).BaseOffset.Value;
            for (reader.Open(batch); range < part.Ranges.Count && reader.TryRead(out RecordView record);)
            {
                if (first + record.OffsetDelta is var offset && offset < part.Ranges[range].First)
                    continue;
                builder.Reset();
                builder.Append(0, record);
                bytes.Write(builder.Build().Span);
                messages.Add(new(offset, offset, (short)(part.Ranges[range].DeliveryCount - 1)));
                range += offset == part.Ranges[range].Last ? 1 : 0;
            }
        }

        result.Dispose();
        return new([part with { Records = bytes.WrittenMemory, Ranges = messages }]);
    }

    /// <summary>Copies the records.</summary>
    public static RoutedResult Decode(RoutedCall call, RoutedResult result)
    {
        if (call.Owner is null || result.Parts is not [ReceiveResult { Ranges.Count: > 0 } part])
            return result;
        List<AcquiredRange> ranges = [];
        (byte[] bytes, int end) = (part.Records.Memory.ToArray(), 0);
        foreach (AcquiredRange message in part.Ranges)
        {
            ranges.Add(message with { DeliveryCount = (short)Math.Min(message.DeliveryCount + 1, short.MaxValue) });
            StoredBatches.SetBaseOffset(bytes.AsSpan(end), message.First);
            end += (int)RecordBatchHeader.Read(bytes.AsSpan(end)).SizeInBytes;
        }

        ReadOnlyMemory<byte> records = bytes.AsMemory(0, end);
        return new([part with { Records = records, Ranges = ranges, IsIsolated = false }]);
    }
}
