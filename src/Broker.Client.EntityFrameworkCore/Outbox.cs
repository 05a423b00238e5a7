using System.Buffers;
using System.Buffers.Binary;
using System.Diagnostics;
using System.Security.Cryptography;
using System.Text;
using Broker.Client.EntityFrameworkCore.Relay;
using Broker.Client.EntityFrameworkCore.Tables;
using Broker.Client.Hosting;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Logging;

namespace Broker.Client.EntityFrameworkCore;

internal sealed class Outbox(
    IEnumerable<OutboxState> outboxes,
    IServiceProvider serdes,
    TimeProvider clock,
    ILogger logger) : IOutbox
{
    public const int MaxTopicLength = 249;

    private bool _hasWarnedOfEmptyKey;

    public void Add<TKey, TValue>(DbContext context, ProducerRecord<TKey, TValue> record)
    {
        OutboxState outbox = Check(context, record);
        byte[]? key = Serialize(record.Key, record.Topic, isKey: true);
        Store(outbox, context, record, key, record.AsTombstone ? null : Serialize(record.Value, record.Topic));
    }

    public async ValueTask AddAsync<TKey, TValue>(
        DbContext context, ProducerRecord<TKey, TValue> record, CancellationToken token = default)
    {
        OutboxState outbox = Check(context, record);
        SerdeContext field = new(record.Topic, IsKey: true) { Headers = record.Headers ?? [] };
        byte[]? key = await SerializeAsync(record.Key, field, token).ConfigureAwait(false);
        byte[]? value = record.AsTombstone
            ? null
            : await SerializeAsync(record.Value, field with { IsKey = false }, token).ConfigureAwait(false);
        Store(outbox, context, record, key, value);
    }

    private OutboxState Check<TKey, TValue>(DbContext context, ProducerRecord<TKey, TValue> record)
    {
        ArgumentNullException.ThrowIfNull(context);
        OutboxState outbox = outboxes.FirstOrDefault(each => each.ContextType.IsInstanceOfType(context))
            ?? throw new InvalidOperationException(
                $"nothing would publish this record; register a relay with AddOutbox<{context.GetType().Name}>()");
        if (outbox.Refusal is { } refusal)
            throw new InvalidOperationException(refusal);

        // A record that can never be published must fail here, while the application can still roll back.
        ValidateTopic(record.Topic);
        ArgumentOutOfRangeException.ThrowIfNegative(record.Partition ?? 0, nameof(record.Partition));
        long? timestamp = record.Timestamp?.ToUnixTimeMilliseconds();
        ArgumentOutOfRangeException.ThrowIfNegative(timestamp ?? 0, nameof(record.Timestamp));
        return outbox;
    }

    private void Store<TKey, TValue>(
        OutboxState outbox, DbContext context, ProducerRecord<TKey, TValue> record, byte[]? key, byte[]? value)
    {
        byte[] headers = HeaderCodec.Encode(HeadersOf(record));
        long size = headers.LongLength + (key?.Length ?? 0) + (value?.Length ?? 0);
        if (size > outbox.Options.MaxRecordBytes)
        {
            throw new ArgumentException(
                $"the record has {size} bytes, but OutboxOptions.MaxRecordBytes is {outbox.Options.MaxRecordBytes}; "
                + $"raise it together with max.message.bytes of topic '{record.Topic}'");
        }

        bool usesGroup = record.PartitionsByGroup || (key is null && record.Partition is null);
        byte[]? group = usesGroup ? record.Headers?.LastOrDefault(OrderedGroups.IsGroup).Value : null;
        context.Add(new OutboxRecord
        {
            Topic = record.Topic,
            Partition = record.Partition,
            Key = key,
            Value = value,
            Headers = headers,
            Timestamp = record.Timestamp?.ToUnixTimeMilliseconds(),
            OrderingKey = OrderingKey(record.Topic, group ?? key, record.Partition),
            Size = (int)size,
            CreatedAt = clock.GetUtcNow().ToUnixTimeMilliseconds(),
        });
        context.SavedChanges -= outbox.OnSaved;
        context.SavedChanges += outbox.OnSaved;
    }

    private static void ValidateTopic(string topic)
    {
        if (topic is null or "" or "." or ".." or { Length: > MaxTopicLength }
            || !topic.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '_' or '-'))
        {
            throw new ArgumentException(
                $"'{topic}' is not a topic name; use 1 to {MaxTopicLength} ASCII letters, digits, '.', '_' or '-'");
        }
    }

    private static List<KeyValuePair<string, byte[]?>> HeadersOf<TKey, TValue>(ProducerRecord<TKey, TValue> record)
    {
        bool FollowsId(KeyValuePair<string, byte[]?> each) => record.PartitionsByGroup && OrderedGroups.IsGroup(each);
        List<KeyValuePair<string, byte[]?>> headers =
        [
            .. (record.Headers ?? []).Where(header => header.Key != RecordIds.Header && !FollowsId(header)),
            new(RecordIds.Header, RecordIds.New(record.Topic)),
            .. (record.Headers ?? []).Where(FollowsId),
        ];
        if (Activity.Current is { IdFormat: ActivityIdFormat.W3C, Id: { } id } span
            && !headers.Exists(header => header.Key == "traceparent"))
        {
            headers.Add(new("traceparent", Encoding.UTF8.GetBytes(id)));
            if (span.TraceStateString is { Length: > 0 } state)
                headers.Add(new("tracestate", Encoding.UTF8.GetBytes(state)));
        }

        return headers;
    }

    // Records without a key or group are ordered only if they name a partition.
    private static long OrderingKey(string topic, byte[]? key, int? partition)
    {
        if (key is null && partition is null)
            return Random.Shared.NextInt64();
        byte[] prefix = Encoding.UTF8.GetBytes(key is null ? $"{topic}:{partition}" : $"{topic}/");
        return BinaryPrimitives.ReadInt64BigEndian(SHA256.HashData([.. prefix, .. key ?? []]));
    }

    private byte[]? Serialize<T>(T? item, string topic, bool isKey = false)
    {
        if (item is null)
            return null;
        ISerde<T> serde = BrokerBuilder.SerdeOf<T>(serdes);
        if (serde.IsNull(item))
            return item is ReadOnlyMemory<byte> { IsEmpty: true } ? ResolveEmptyMemory(topic, isKey) : null;
        if (serde is IAsyncSerde<T>)
            throw new InvalidOperationException($"the serde for {typeof(T).Name} is asynchronous; call AddAsync");
        ArrayBufferWriter<byte> bytes = new();
        (isKey ? Serdes.ForKeys(serde) : serde).Serialize(item, bytes);
        return bytes.WrittenSpan.ToArray();
    }

    private async ValueTask<byte[]?> SerializeAsync<T>(T? item, SerdeContext field, CancellationToken token)
    {
        if (item is null || BrokerBuilder.SerdeOf<T>(serdes) is not IAsyncSerde<T> serde || serde.IsNull(item))
            return Serialize(item, field.Topic, field.IsKey);
        ArrayBufferWriter<byte> bytes = new();
        serde = field.IsKey ? (IAsyncSerde<T>)Serdes.ForKeys(serde) : serde;
        await serde.SerializeAsync(item, bytes, field, token).ConfigureAwait(false);
        return bytes.WrittenSpan.ToArray();
    }

    private byte[]? ResolveEmptyMemory(string topic, bool isKey)
    {
        if (!isKey)
        {
            throw new ArgumentException(
                $"the value for topic '{topic}' is a null array or ReadOnlyMemory<byte>.Empty, which C# does not tell "
                + "apart; use ProducerRecord.Empty for zero bytes, or AsTombstone to delete the key");
        }

        if (!Interlocked.Exchange(ref _hasWarnedOfEmptyKey, true))
            OutboxLog.AmbiguousEmptyKey(logger, topic);
        return null;
    }
}
