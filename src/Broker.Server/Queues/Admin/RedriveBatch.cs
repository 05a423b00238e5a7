using System.Text;
using Broker.Metadata.Exchanges;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Protocol.Records;
using Broker.Server.Exchanges.Messaging.Messages;
using Broker.Server.Queues.DeadLetters;
using Broker.Server.Queues.Routing;
using Broker.Server.Routing;
using Broker.Server.Security;
using Broker.Server.Services;

namespace Broker.Server.Queues.Admin;

/// <summary>Turns a group's dead letters back into records for their topics. Not thread-safe.</summary>
/// <param name="targetTopic">Null for each record's original topic.</param>
internal sealed class RedriveBatch(
    CallContext call,
    ICallerSession session,
    QueueRequests groups,
    RedriveEncoder encoder,
    string group,
    string? targetTopic,
    bool isDryRun)
{
    private readonly Dictionary<string, Destination> _targets = [];
    private readonly List<Copy> _copies = [];

    public int Count => _copies.Count;

    public long Bytes => _copies.Sum(copy => RedriveEncoder.SizeOf(copy.Record));

    /// <summary>The offset after the last record that was skipped; 0 if none was.</summary>
    public long SkippedUpTo { get; set; }

    /// <summary>If set, the letters that this queue's dead-letter exchange has written count too.</summary>
    public QueueDeclaration? Declared { get; init; }

    /// <summary>Null if the record is not a dead letter of the group, or has only its origin.</summary>
    public DeadLetterOrigin? OriginOf(IncomingRecord record)
    {
        List<KeyValuePair<string, byte[]?>> headers = HeadersOf(record);
        DeadLetterOrigin? origin = DeadLetterOrigin.From(headers);
        if (origin is null && Declared is { } queue && DeathHistory.LastQueueIn(headers) == queue.Name)
            return new(group, new(queue.Topic, 0), default, 0, RedriveEncoder.ThroughExchange, null);
        return origin?.Group == group
            && !headers.Exists(header => header.Key == QueueHeaders.DeadLetterOmitted) ? origin : null;
    }

    public async Task AddAsync(Destination source, IncomingRecord record, DeadLetterOrigin origin)
    {
        string topic = targetTopic ?? origin.Partition.Topic;
        if (!_targets.TryGetValue(topic, out Destination? target))
            _targets[topic] = target = await ResolveAsync(topic);

        // By default a share group also delivers aborted records, so fail before sending any that would be aborted.
        _copies.Add(new(record.Offset, target, await encoder.EncodeAsync(source, record, origin, target)));
    }

    /// <summary>The offsets of the copied dead letters.</summary>
    public LetterRange[] Ranges()
    {
        List<LetterRange> ranges = [];
        foreach ((long offset, _, _) in _copies)
        {
            if (ranges is [.., var last] && last.End == offset)
                ranges[^1] = last with { End = offset + 1 };
            else
                ranges.Add(new(offset, offset + 1));
        }

        return [.. ranges];
    }

    /// <summary>Returns how many records it has removed.</summary>
    public int RemoveSettled(LetterReport claim) => _copies.RemoveAll(copy => claim.IsSettled(copy.Offset));

    public async Task RequireFitAsync(RedriveCapacity capacity)
    {
        foreach (IGrouping<Destination, Copy> copies in _copies.GroupBy(copy => copy.Target))
            await capacity.RequireFitAsync(call, session, copies.Key, [.. copies.Select(copy => copy.Record)]);
    }

    public async Task WriteAsync(Func<Destination, IReadOnlyList<OutgoingRecord>, Task<ProduceResult[]>> produce)
    {
        foreach (Destination topic in _targets.Values)
        {
            ProduceResult[] results =
                await produce(topic, [.. _copies.Where(copy => copy.Target == topic).Select(copy => copy.Record)]);
            if (Array.Find(results, each => each.Error is not null) is { Error: { } error } failed)
                throw new AdminException(error.Code, $"{topic.Name}-{failed.Partition}: {error.Message}");
        }
    }

    public static List<KeyValuePair<string, byte[]?>> HeadersOf(IncomingRecord record)
    {
        List<KeyValuePair<string, byte[]?>> headers = [.. record.Large?.Headers ?? []];
        foreach (var header in record.Headers)
            headers.Add(new(Encoding.UTF8.GetString(header.Key), header.HasValue ? header.Value.ToArray() : null));
        return headers;
    }

    private async Task<Destination> ResolveAsync(string name)
    {
        // Any writer of the dead-letter topic can forge the headers, and the copy is written as the caller.
        CallContext own = call with { IsAuthorized = true };
        if (targetTopic is null && name != Declared?.Topic && !await groups.ShareGroupReadsAsync(own, group, name)
            && !await groups.ConsumerGroupReadsAsync(own, group, name))
        {
            throw new AdminException(
                ErrorCode.UnknownTopicOrPartition,
                $"a dead letter is from topic '{name}', which the group does not read: name a target topic");
        }

        return (await session.ResolveAsync(name, isDryRun ? AclOperation.Describe : AclOperation.Write)).OrThrow();
    }

    /// <param name="Offset">In the dead-letter topic.</param>
    private sealed record Copy(long Offset, Destination Target, OutgoingRecord Record);
}
