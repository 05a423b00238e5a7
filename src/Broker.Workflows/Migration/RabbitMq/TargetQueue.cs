using System.Text.Json;
using Broker.Client;
using Broker.Client.Administration;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Protocol.Admin;
using Broker.Protocol.Admin.Exchanges;
using Broker.Protocol.Messages;
using Broker.Protocol.Records;

namespace Broker.Workflows.Migration.RabbitMq;

/// <summary>How many more messages a queue would store and keep.</summary>
/// <param name="Shortage">The problem to report if that is none.</param>
internal readonly record struct Capacity(long Messages, string? Shortage = null);

/// <summary>
/// Writes to one replicated queue of the target. A write also succeeds if the queue then drops a message by its own
/// rules, so those are checked before the source is asked for any. Not thread-safe.
/// </summary>
internal sealed class TargetQueue(BrokerClient client, Producer producer, TargetQueues all, QueueDefinition queue)
{
    private readonly TopicPartition _partition = new(queue.Topic!, 0);
    private QueueDefinition _queue = queue;
    private TopicId? _id;
    private long _freeBytes = long.MaxValue;

    /// <summary>The backlog when it was last measured, and what this run has written since.</summary>
    private (long Messages, long Bytes, long Largest) _written;

    public bool AutoDelete => _queue.AutoDelete;

    /// <summary>The source may have a quorum queue even if this is none.</summary>
    public DeliveryLimit LikelyLimit => new(
        (Number("delivery-limit") ?? DeliveryLimit.Default) is >= 0 and long limit ? limit : null, IsExact: false);

    /// <summary>The time after which the queue discards a message that no consumer takes, and the rule.</summary>
    public (long Ms, string Rule)? Lifetime =>
        Limit("expires") is { } unused && !(Limit("message-ttl") < unused) ? (unused, "expires")
        : Limit("message-ttl") is { } ttl ? (ttl, "message-ttl")
        : null;

    /// <exception cref="IOException">The queue would refuse or discard messages until the operator acts.</exception>
    public async Task<Capacity> CheckAsync(bool isDryRun, CancellationToken token)
    {
        _queue = (await all.ListAsync(token)).GetValueOrDefault(_queue.Name) ?? throw Deleted();
        await RequireWritableAsync(token);
        long end = await OffsetAsync(StartPosition.Latest, token);

        // A write does not count as a use of the queue, so its time may be nearly over. A peek restarts it.
        if (Limit("expires") is not null && !isDryRun)
            await PeekAsync(limit: 1, after: null, token);

        // The limit of bytes refuses only AMQP publishers, and so matters here only if it drops messages.
        bool bytesDrop = (Setting("max-length-bytes-overflow") ?? Setting("overflow"))?.GetString()
            is null or "drop-head";
        long? length = Limit("max-length");
        long? bytes = bytesDrop ? Limit("max-length-bytes") : null;
        _freeBytes = long.MaxValue;
        if (length is null && bytes is null)
            return new(long.MaxValue);

        long backlog = await BacklogAsync(token) ?? (end - await OffsetAsync(StartPosition.Earliest, token));
        if (backlog >= length)
            return Full($"has reached its max-length of {length}");
        long messages = length - backlog ?? long.MaxValue;
        if (bytes is null)
            return new(messages);
        bool seemsFull = bytes - _written.Bytes < _written.Largest;
        if (backlog == 0)
            _written = (0, 0, _written.Largest);
        else if (backlog > _written.Messages || (backlog < _written.Messages && seemsFull))
            await MeasureAsync(backlog, token);
        _freeBytes = bytes.Value - _written.Bytes;
        return backlog > _written.Messages || (backlog > 0 && _freeBytes < _written.Largest)
            ? Full($"could drop messages at its max-length-bytes of {bytes}")
            : new(Math.Clamp(_freeBytes / Math.Max(1, _written.Largest), 1, messages));

        static Capacity Full(string cause) =>
            new(0, $"the target queue {cause}; let its consumers drain it, or lift the limit for the move");
    }

    /// <summary>Describes the rule that would discard messages before a consumer takes them; null for none.</summary>
    public async Task<string?> FindExpiryAsync(CancellationToken token) =>
        // A message with a TTL of 0 is dropped unless a consumer takes it at once, and a backlog arrives faster.
        Lifetime is (var ms, var rule)
        && (ms == 0 || await client.Queues.ListConsumersAsync(_partition.Topic, token) is [])
            ? $"the target queue discards messages after {ms} ms ({rule}), unless you "
                + $"{(ms == 0 ? "" : "start its consumers first, or ")}lift that rule"
            : null;

    /// <summary>Returns the result of each write, in order. It ends early at a message that it cannot send.</summary>
    public async Task<List<Task>> WriteAsync(IEnumerable<SourceMessage> messages)
    {
        List<Task> writes = [];
        try
        {
            foreach (SourceMessage message in messages)
                writes.Add(await producer.EnqueueAsync(Admit(message)));
        }
        catch (Exception e) when (QueueMove.IsFailure(e))
        {
            writes.Add(Task.FromException(e));
        }

        return writes;
    }

    private static IOException Deleted() => new("the target queue was deleted; declare it again");

    private ProducerRecord Admit(SourceMessage message)
    {
        int bytes = message.Body.Length;
        if ((_freeBytes -= bytes) < 0)
        {
            throw new IOException(
                $"a message of {bytes} bytes would exceed the target queue's max-length-bytes; let its consumers "
                + "drain it, or lift the limit for the move");
        }

        _written = (_written.Messages + 1, _written.Bytes + bytes, Math.Max(_written.Largest, bytes));
        return new()
        {
            Topic = _partition.Topic,
            Partition = _partition.Partition,
            Value = message.Body,

            // Messages that were days apart arrive together, so a queue must not take them for repeats.
            Headers = [new(QueueHeaders.Redriven, null), .. message.Head.ToHeaders()],
        };
    }

    private async Task RequireWritableAsync(CancellationToken token)
    {
        MetadataRequest request = new() { AllowAutoTopicCreation = false, IncludeTopicAuthorizedOperations = true };
        request.Topics!.Add().Name = _partition.Topic;
        var topic = (await client.SendToControllerAsync(request, token)).Topics.Single();

        // A write could create a plain topic of that name, which would then confirm the messages.
        if (topic.ErrorCode == ErrorCode.UnknownTopicOrPartition || (_id ??= topic.TopicId) != topic.TopicId)
            throw Deleted();
        if ((topic.TopicAuthorizedOperations & (1 << (int)AclOperation.Write)) == 0)
            throw new IOException($"this user may not write to topic '{_partition.Topic}'; grant it Write");
    }

    /// <summary>Reads the backlog, because no request returns a queue's bytes.</summary>
    private async Task MeasureAsync(long backlog, CancellationToken token)
    {
        (long bytes, long largest, string? next) = (0, _written.Largest, null);
        do
        {
            if (await PeekAsync(limit: 1000, next, token) is not { } page)
                return;
            foreach (int size in page.Jobs.Select(each => each.Value?.Length ?? 0))
                (bytes, largest) = (bytes + size, Math.Max(largest, size));
            next = page.Next;
        }
        while (next is not null);
        _written = (backlog, bytes, largest);
    }

    /// <summary>Null if the user may not read the queue, which a move does not require.</summary>
    private Task<PeekJobsResponse?> PeekAsync(int limit, string? after, CancellationToken token) =>
        client.Queues.PeekAsync(new(_partition.Topic, limit, after), token)
            .OrNullAsync(ErrorCode.GroupAuthorizationFailed, ErrorCode.TopicAuthorizationFailed);

    /// <summary>Waits for a leader.</summary>
    private async Task<long> OffsetAsync(StartPosition position, CancellationToken token) =>
        (await client.Partitions.ListOffsetsAsync([_partition], position, token: token))[_partition].Value;

    /// <summary>Includes the messages that consumers hold, since those may return. Null if it is unknown.</summary>
    private async Task<long?> BacklogAsync(CancellationToken token) =>
        (await client.Queues.ListOffsetsAsync(_partition.Topic, token).OrNullAsync(ErrorCode.GroupAuthorizationFailed))
            ?.FirstOrDefault(each => each.Partition == _partition)?.Backlog;

    private long? Limit(string name) => Number(name) is >= 0 and long limit ? limit : null;

    private long? Number(string name) =>
        Setting(name) is { ValueKind: JsonValueKind.Number } value ? value.GetInt64() : null;

    private JsonElement? Setting(string name) => _queue.Settings?.FirstOrDefault(each => each.Name == name)?.Value;
}
