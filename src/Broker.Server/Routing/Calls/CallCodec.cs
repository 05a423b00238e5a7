using Broker.Model;
using Broker.Protocol;
using Broker.Replication;
using Broker.Server.Partitions;
using Broker.Server.Partitions.Transactions;
using Broker.Server.Queues.Routing;
using Broker.Server.Queues.State;
using Broker.Server.Routing.Operations;
using Broker.Server.Security;
using Broker.Storage;

namespace Broker.Server.Routing.Calls;

/// <summary>
/// The checks that a broker makes before it routes a call. Brokers differ while security is being enabled.
/// </summary>
internal readonly record struct EntryChecks(bool Authenticates, bool Authorizes);

/// <summary>
/// The wire format of routed calls, in the primitive types of the Kafka protocol. Records are not copied. A change of
/// the format needs a new feature level. The readers throw <see cref="ProtocolException"/>.
/// </summary>
internal static class CallCodec
{
    /// <summary>The result retains the buffer of the call's batch.</summary>
    public static ProtocolWriter Write(RoutedCall call, EntryChecks checks)
    {
        bool isTransient = TransientWire.Carries(call);
        (ReadPosition[] partitions, CallFields fields) =
            isTransient ? TransientWire.Encode(call) : (call.Partitions, CallFields.Of(call));
        var writer = new ProtocolWriter();
        CallContext caller = call.Caller;
        writer.WriteInt8((sbyte)(isTransient ? CallKind.Transient : call.Kind));
        writer.WriteBoolean(checks.Authenticates);
        writer.WriteBoolean(checks.Authorizes);
        WriteTexts(writer, [caller.Address, caller.ClientId, caller.Principal.Name, .. caller.Principal.Roles]);
        writer.WriteInt64(caller.Timeout.Ticks);
        writer.WriteUuid(call.Topic.Value);
        writer.WriteInt32(partitions.Length);
        foreach (ReadPosition each in partitions)
        {
            writer.WriteInt32(each.Partition);
            writer.WriteInt64(each.Offset);
        }

        writer.WriteString(fields.Group, flexible: true);
        writer.WriteUuid(fields.Holder);
        writer.WriteBoolean(fields.HoldsLocks);
        writer.WriteBoolean(fields.ReadCommitted);
        writer.WriteBoolean(fields.Commits);
        writer.WriteInt32(fields.Limits.MaxRecords);
        writer.WriteInt32(fields.Limits.MaxBytes);
        writer.WriteInt64(fields.Limits.Wait.Ticks);
        writer.WriteInt32(fields.Acknowledgements.Count);
        foreach (Acknowledgement each in fields.Acknowledgements)
        {
            writer.WriteInt64(each.First);
            writer.WriteInt64(each.Last);
            writer.WriteInt8((sbyte)each.Type);
            writer.WriteBoolean(each.IsUnread);
        }

        WriteTransaction(writer, fields.Transaction);

        // The calls that have no batch may end with texts.
        bool hasTraits = fields.Traits != ConsumerTraits.None || fields.Priority != 0;
        if (fields.Selector is not null || hasTraits)
            writer.WriteString(fields.Selector ?? "", flexible: true);
        if (hasTraits)
            writer.WriteInt8((sbyte)fields.Traits);
        if (fields.Priority != 0)
            writer.WriteInt32(fields.Priority);
        if (fields.Acknowledgements.Any(static each => each.Error is not null))
        {
            foreach (Acknowledgement each in fields.Acknowledgements)
                writer.WriteNullableString(each.Error, flexible: true);
        }

        if (fields.Batch is { } batch)
        {
            batch.Buffer.Retain();
            writer.Keep(new Retained(batch.Buffer));
            writer.WriteRaw(batch.Buffer.Memory.Slice(batch.Start, batch.Length));
        }

        return writer;
    }

    /// <summary>The call's batch is the rest of the frame.</summary>
    public static RoutedCall ReadCall(in ReceivedFrame frame, out EntryChecks checks)
    {
        var reader = new ProtocolReader(frame.Payload);
        var kind = (CallKind)reader.ReadInt8();
        checks = new EntryChecks(reader.ReadBoolean(), reader.ReadBoolean());
        if (ReadTexts(ref reader) is not [var address, var client, var user, .. var roles])
            throw new ProtocolException("a routed call has no caller");

        var caller = new CallContext(new Principal(user) { Roles = [.. roles] }, address, client, "", default)
        {
            Timeout = TimeSpan.FromTicks(reader.ReadInt64()),
            IsAuthorized = checks.Authorizes,
        };
        var topic = new TopicId(reader.ReadUuid());
        var partitions = new ReadPosition[ReadCount(ref reader)];
        for (int i = 0; i < partitions.Length; i++)
            partitions[i] = new ReadPosition(reader.ReadInt32(), reader.ReadInt64());

        Acknowledgement[] acknowledgements;
        bool receives = kind is CallKind.Receive or CallKind.Transient;
        var fields = new CallFields(
            Group: reader.ReadString(flexible: true),
            Holder: reader.ReadUuid(),
            HoldsLocks: reader.ReadBoolean(),
            ReadCommitted: reader.ReadBoolean(),
            Commits: reader.ReadBoolean(),
            Limits: new(reader.ReadInt32(), reader.ReadInt32(), TimeSpan.FromTicks(reader.ReadInt64())),
            Acknowledgements: acknowledgements = ReadAcknowledgements(ref reader),
            Transaction: ReadTransaction(ref reader),
            Selector: receives && reader.Remaining > 0 ? reader.ReadString(flexible: true) : null,
            Traits: receives && reader.Remaining > 0 ? (ConsumerTraits)reader.ReadInt8() : default,
            Priority: receives && reader.Remaining > 0 ? reader.ReadInt32() : 0);
        for (int i = 0; i < acknowledgements.Length && reader.Remaining > 0; i++)
            acknowledgements[i] = acknowledgements[i] with { Error = reader.ReadNullableString(flexible: true) };
        if (reader.Remaining > 0)
            fields = fields with { Batch = BatchAt(frame, frame.Length - reader.Remaining) };
        return fields.ToCall(kind, caller, topic, partitions);
    }

    /// <summary>The returned writer owns the result, and disposes it.</summary>
    public static ProtocolWriter Write(RoutedResult result)
    {
        var writer = new ProtocolWriter();
        writer.Keep(result);
        writer.WriteInt32(result.Parts.Length);
        foreach (PartResult part in result.Parts)
        {
            var fields = ResultFields.Of(part);
            writer.WriteInt32(part.Index);
            writer.WriteInt16((short)part.Error);
            writer.WriteNullableString(part.Message, flexible: true);
            writer.WriteInt64(fields.Offset);
            writer.WriteInt64(fields.End);
            writer.WriteInt32(fields.Ranges.Count);
            foreach (AcquiredRange range in fields.Ranges)
            {
                writer.WriteInt64(range.First);
                writer.WriteInt64(range.Last);
                writer.WriteInt16(range.DeliveryCount);
            }

            writer.WriteInt32(fields.Aborted.Count);
            foreach (AbortedTransaction aborted in fields.Aborted)
            {
                writer.WriteInt64(aborted.Producer.Value);
                writer.WriteInt64(aborted.First.Value);
                writer.WriteInt64(aborted.Last.Value);
            }

            writer.WriteBoolean(fields.IsDownloading);
            writer.WriteInt32(fields.LockDurationMs);
            WriteTransaction(writer, fields.Transaction);
            WriteTexts(writer, fields.Topics);
            writer.WriteNullableRecords(fields.Records, flexible: true);
        }

        return writer;
    }

    /// <summary>The result's records refer to the payload.</summary>
    public static RoutedResult ReadResult(CallKind kind, ReadOnlyMemory<byte> payload)
    {
        var reader = new ProtocolReader(payload);
        var parts = new PartResult[ReadCount(ref reader)];
        for (int i = 0; i < parts.Length; i++)
        {
            (int index, var error) = (reader.ReadInt32(), (ErrorCode)reader.ReadInt16());
            string? message = reader.ReadNullableString(flexible: true);
            var fields = new ResultFields(
                Offset: reader.ReadInt64(),
                End: reader.ReadInt64(),
                Ranges: ReadRanges(ref reader),
                Aborted: ReadAborted(ref reader),
                IsDownloading: reader.ReadBoolean(),
                LockDurationMs: reader.ReadInt32(),
                Transaction: ReadTransaction(ref reader),
                Topics: ReadTexts(ref reader),
                Records: reader.ReadNullableRecords(flexible: true));
            parts[i] = fields.ToResult(kind, index, error, message);
        }

        reader.ExpectEnd();
        return new RoutedResult(parts);
    }

    private static ProduceBatch BatchAt(in ReceivedFrame frame, int start) =>
        new(frame.Buffer, start, frame.Length - start, Exclusive: start >= EntryFrame.HeaderSize);

    private static int ReadCount(ref ProtocolReader reader)
    {
        int count = reader.ReadInt32();
        return (uint)count <= reader.Remaining ? count : throw new ProtocolException($"a list has {count} elements");
    }

    private static void WriteTexts(ProtocolWriter writer, ReadOnlySpan<string> texts)
    {
        writer.WriteInt32(texts.Length);
        foreach (string text in texts)
            writer.WriteString(text, flexible: true);
    }

    private static string[] ReadTexts(ref ProtocolReader reader)
    {
        string[] texts = new string[ReadCount(ref reader)];
        for (int i = 0; i < texts.Length; i++)
            texts[i] = reader.ReadString(flexible: true);
        return texts;
    }

    private static void WriteTransaction(ProtocolWriter writer, TransactionClaim? transaction)
    {
        writer.WriteNullableString(transaction?.Id, flexible: true);
        if (transaction is { } claim)
        {
            writer.WriteInt64(claim.Producer.Value);
            writer.WriteInt16(claim.Epoch);
        }
    }

    private static TransactionClaim? ReadTransaction(ref ProtocolReader reader) =>
        reader.ReadNullableString(flexible: true) is { } id
            ? new TransactionClaim(id, new ProducerId(reader.ReadInt64()), reader.ReadInt16(), Joins: true)
            : null;

    private static Acknowledgement[] ReadAcknowledgements(ref ProtocolReader reader)
    {
        var all = new Acknowledgement[ReadCount(ref reader)];
        for (int i = 0; i < all.Length; i++)
        {
            all[i] = new(reader.ReadInt64(), reader.ReadInt64(), (AcknowledgeType)reader.ReadInt8())
            {
                IsUnread = reader.ReadBoolean(),
            };
        }

        return all;
    }

    private static AcquiredRange[] ReadRanges(ref ProtocolReader reader)
    {
        var all = new AcquiredRange[ReadCount(ref reader)];
        for (int i = 0; i < all.Length; i++)
            all[i] = new(reader.ReadInt64(), reader.ReadInt64(), reader.ReadInt16());
        return all;
    }

    private static AbortedTransaction[] ReadAborted(ref ProtocolReader reader)
    {
        var all = new AbortedTransaction[ReadCount(ref reader)];
        for (int i = 0; i < all.Length; i++)
            all[i] = new(new(reader.ReadInt64()), new(reader.ReadInt64()), new(reader.ReadInt64()), default);
        return all;
    }

    private sealed class Retained(SharedBuffer buffer) : IDisposable
    {
        public void Dispose() => buffer.Release();
    }
}
