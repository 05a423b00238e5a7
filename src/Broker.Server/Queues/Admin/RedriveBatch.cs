using System.Text;
using Broker.Model.Acls;
using Broker.Model.Quotas;
using Broker.Protocol;
using Broker.Protocol.Records;
using Broker.Server.Exchanges.Messaging.Messages;
using Broker.Server.Queues.DeadLetters;
using Broker.Server.Queues.Routing;
using Broker.Server.Routing;
using Broker.Server.Routing.Requests;
using Broker.Server.Security;
using Broker.Server.Services;

namespace Broker.Server.Queues.Admin;

/// <summary>Turns a group's dead letters back into records for their topics. Not thread-safe.</summary>
internal sealed class RedriveBatch(
    RedriveStep step, GroupRequests groups, ShareGroupRequests shares, RedriveEncoder encoder)
{
    private readonly Dictionary<string, Destination> _origins = [];
    private readonly List<Copy> _copies = [];

    public int Count => _copies.Count;

    /// <summary>The offset after the last record that was skipped; 0 if none was.</summary>
    public long SkippedUpTo { get; set; }

    /// <summary>Null if the record is not a dead letter of the group, or has only its origin.</summary>
    public DeadLetterOrigin? OriginOf(IncomingRecord record)
    {
        List<KeyValuePair<string, byte[]?>> headers = HeadersOf(record);
        DeadLetterOrigin? origin = DeadLetterOrigin.From(headers);
        if (origin is null && step.Declared is { } queue && DeathHistory.LastQueueIn(headers) == queue.Name)
            return new(step.Group, new(queue.Topic, 0), default, 0, RedriveEncoder.ThroughExchange, null);
        return origin?.Group == step.Group
            && !headers.Exists(header => header.Key == QueueHeaders.DeadLetterOmitted) ? origin : null;
    }

    public async Task AddAsync(IncomingRecord record, DeadLetterOrigin origin)
    {
        string topic = origin.Partition.Topic;
        Destination target =
            step.Target ?? _origins.GetValueOrDefault(topic) ?? (_origins[topic] = await ResolveAsync(topic));

        // By default a share group also delivers aborted records, so fail before sending any that would be aborted.
        _copies.Add(new(record.Offset, target, await encoder.EncodeAsync(step.Source, record, origin, target)));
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
            await capacity.RequireFitAsync(step, copies.Key, [.. copies.Select(copy => copy.Record)]);
    }

    public async Task WriteAsync(Func<Destination, IReadOnlyList<OutgoingRecord>, Task<ProduceResult[]>> produce)
    {
        step.Session.Charge(ClientQuota.ProducerByteRate, _copies.Sum(copy => RedriveEncoder.SizeOf(copy.Record)));
        foreach (IGrouping<Destination, Copy> copies in _copies.GroupBy(copy => copy.Target))
        {
            ProduceResult[] results = await produce(copies.Key, [.. copies.Select(copy => copy.Record)]);
            if (Array.Find(results, each => each.Error is not null) is { Error: { } error } failed)
                throw new AdminException(error, $"{copies.Key.Name}-{failed.Partition}: {error.Message}");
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
        if (name != step.Declared?.Topic && !await GroupReadsAsync(step.Call with { IsAuthorized = true }, name))
        {
            throw new AdminException(
                ErrorCode.UnknownTopicOrPartition,
                $"a dead letter is from topic '{name}', which the group does not read: name a target topic");
        }

        return (await step.Session.ResolveAsync(name, step.IsDryRun ? AclOperation.Describe : AclOperation.Write))
            .OrThrow();
    }

    /// <summary>Whether the group has a position in the topic, or a member with one of its partitions.</summary>
    private async Task<bool> GroupReadsAsync(CallContext call, string topic) =>
        (await shares.FetchBacklogAsync(call, step.Group)).Any(each => each.Topic == topic)
        || (await groups.FetchOffsetsAsync(call, step.Group)).Keys.Any(each => each.Topic == topic)
        || (await groups.FindAsync(call, step.Group))?.Members
            .Any(member => member.Assignment.Any(each => each.Topic == topic)) == true;

    /// <param name="Offset">In the dead-letter topic.</param>
    private sealed record Copy(long Offset, Destination Target, OutgoingRecord Record);
}
