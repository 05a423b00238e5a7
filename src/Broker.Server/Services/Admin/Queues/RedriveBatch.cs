using System.Text;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Protocol.Records;
using Broker.Server.Routing;
using Broker.Server.Routing.Requests;
using Broker.Server.Security;

namespace Broker.Server.Services.Admin.Queues;

/// <summary>Turns a group's dead letters back into records for their topics. Not thread-safe.</summary>
/// <param name="targetTopic">Null for each record's original topic.</param>
/// <param name="maxBytesOf">Returns a topic's max.message.bytes.</param>
internal sealed class RedriveBatch(
    CallContext call,
    ICallerSession session,
    QueueRequests groups,
    string group,
    string? targetTopic,
    bool isDryRun,
    Func<Destination, int> maxBytesOf)
{
    private readonly Dictionary<string, Target> _targets = [];

    public int Count { get; private set; }

    public long Bytes { get; private set; }

    /// <summary>The offset after the last record that was skipped; 0 if none was.</summary>
    public long SkippedUpTo { get; set; }

    /// <summary>Null if the record is not a dead letter of the group, or has only its origin.</summary>
    public DeadLetterOrigin? OriginOf(IncomingRecord record)
    {
        List<KeyValuePair<string, byte[]?>> headers = HeadersOf(record);
        return DeadLetterOrigin.From(headers) is { } origin && origin.Group == group
            && !headers.Exists(header => header.Key == QueueHeaders.DeadLetterOmitted) ? origin : null;
    }

    public async Task AddAsync(Destination source, IncomingRecord record, DeadLetterOrigin origin)
    {
        string topic = targetTopic ?? origin.Partition.Topic;
        if (!_targets.TryGetValue(topic, out Target? target))
            _targets[topic] = target = await ResolveAsync(topic, origin);

        // By default a share group also delivers aborted records, so fail before sending any that would be aborted.
        List<KeyValuePair<string, byte[]?>> headers = HeadersOf(record);
        headers.RemoveAll(header => DeadLetterOrigin.IsAddedHeader(header.Key));
        int bytes = (record.Key?.Length ?? 0) + (record.Value?.Length ?? 0)
            + headers.Sum(header => header.Key.Length + (header.Value?.Length ?? 0));
        if (bytes + RecordBatchLayout.HeaderSize > target.MaxBytes)
        {
            throw new AdminException(
                ErrorCode.MessageTooLarge,
                $"{source.Name}-{record.Partition} has {bytes} bytes at offset {record.Offset}: "
                + $"raise max.message.bytes of topic '{topic}'");
        }

        bool keepsPartition = topic == origin.Partition.Topic && origin.Partition.Partition < target.Topic.Partitions;
        target.Records.Add(new(record.Key, record.Value)
        {
            Partition = keepsPartition ? origin.Partition.Partition : null,
            Headers = headers,
        });
        (Count, Bytes) = (Count + 1, Bytes + bytes);
    }

    public async Task WriteAsync(Func<Destination, IReadOnlyList<OutgoingRecord>, Task<ProduceResult[]>> produce)
    {
        foreach ((Destination topic, _, List<OutgoingRecord> records) in _targets.Values)
        {
            ProduceResult[] results = await produce(topic, records);
            if (Array.Find(results, each => each.Error is not null) is { Error: { } error } failed)
                throw new AdminException(error.Code, $"{topic.Name}-{failed.Partition}: {error.Message}");
        }
    }

    public static List<KeyValuePair<string, byte[]?>> HeadersOf(IncomingRecord record)
    {
        List<KeyValuePair<string, byte[]?>> headers = [];
        foreach (var header in record.Headers)
            headers.Add(new(Encoding.UTF8.GetString(header.Key), header.HasValue ? header.Value.ToArray() : null));
        return headers;
    }

    private async Task<Target> ResolveAsync(string name, DeadLetterOrigin origin)
    {
        // Any writer of the dead-letter topic can forge the headers, and the copy is written as the caller.
        if (targetTopic is null && !await (origin.Reason == DeadLetterOrigin.HandlerReason
            ? groups.ConsumerGroupReadsAsync(call with { IsAuthorized = true }, group, name)
            : groups.ShareGroupReadsAsync(call with { IsAuthorized = true }, group, name)))
        {
            throw new AdminException(
                ErrorCode.UnknownTopicOrPartition,
                $"a dead letter is from topic '{name}', which the group does not read: name a target topic");
        }

        Destination topic =
            (await session.ResolveAsync(name, isDryRun ? AclOperation.Describe : AclOperation.Write)).OrThrow();
        return new Target(topic, maxBytesOf(topic), []);
    }

    private sealed record Target(Destination Topic, int MaxBytes, List<OutgoingRecord> Records);
}
