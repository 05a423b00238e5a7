using Broker.Client.Connections;
using Broker.Client.Metadata;
using Broker.Client.Telemetry;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Microsoft.Extensions.Logging;

namespace Broker.Client.Consuming;

/// <summary>Applies fetch responses and metadata changes to cursors. The caller holds the state's lock.</summary>
internal sealed class FetchResults(
    ClientOptions options, ConsumerOptions settings, MetadataCache metadata, ConsumerState state)
{
    // A broker that is catching up may briefly not know a topic that exists.
    private static readonly TimeSpan DeletionGrace = TimeSpan.FromSeconds(5);

    private readonly ILogger _log = options.CreateLogger();
    private long _served;

    public bool NeedsMetadata { get; set; }

    /// <summary>The broker to fetch from; null if the partition can't be fetched now.</summary>
    public HostAndPort? Route(PartitionCursor cursor, ClusterSnapshot snapshot, long now)
    {
        if (snapshot.LeaderOf(cursor.Partition) is not { } leader)
        {
            if (!cursor.IsBusy && cursor.NotBefore <= now)
                Missing(cursor, snapshot, now);
            return null;
        }

        cursor.MissingSince = null;
        if (cursor.TopicId is { } id && id != snapshot.IdOf(cursor.Partition.Topic))
        {
            Reset(cursor, "the topic was deleted and created again", isRecreated: true);
            return null;
        }

        if (leader.Epoch > cursor.TriedEpoch && leader.Broker != BrokerId.None && !cursor.IsBusy)
            (cursor.NotBefore, cursor.PreferredReplica, cursor.TriedEpoch) = (0, null, leader.Epoch);
        if (cursor.PreferredReplica?.Expires < now && !cursor.IsBusy)
            cursor.PreferredReplica = null;
        if (snapshot.Brokers.TryGetValue(cursor.PreferredReplica?.Broker ?? leader.Broker, out HostAndPort address))
            return address;
        if (!cursor.IsBusy && cursor.NotBefore <= now)
            Retry(cursor, "the partition has no leader");
        return null;
    }

    /// <summary>Returns whether the response had only records and offsets, so that no route can have changed.</summary>
    public bool Apply(BrokerFetch fetch, FetchResponse response, ResponseBuffer buffer)
    {
        fetch.Served.Clear();
        if (!fetch.Session.Accept(response))
            return false;
        if (response.ErrorCode != ErrorCode.None)
        {
            Fail(fetch.Parts.Values, new RequestException(response.ErrorCode, "fetching failed"));
            return false;
        }

        bool isPlain = true;
        foreach (FetchResponse.FetchableTopicResponse topic in response.Responses)
        {
            string name = string.IsNullOrEmpty(topic.Topic) ? fetch.Session.NameOf(topic.TopicId) : topic.Topic;
            foreach (FetchResponse.PartitionData data in topic.Partitions)
            {
                if (!fetch.Parts.TryGetValue(new(name, data.PartitionIndex), out CursorRequest part) || !part.IsCurrent)
                    continue;
                fetch.Served.Add(part);
                isPlain &= data is { ErrorCode: ErrorCode.None, PreferredReadReplica.Value: < 0 }
                    and not { DivergingEpoch.EndOffset: >= 0 };
                if (data.ErrorCode == ErrorCode.None && !topic.TopicId.IsEmpty)
                    part.Cursor.TopicId = topic.TopicId;
                if (data.ErrorCode != ErrorCode.None)
                    ApplyError(part.Cursor, data, response);
                else if (data.DivergingEpoch is { EndOffset: >= 0 } diverging)
                    Truncate(part.Cursor, new Offset(diverging.EndOffset));
                else
                    ApplyRecords(part.Cursor, data, buffer);
            }
        }

        return isPlain;
    }

    public void Fail(IEnumerable<CursorRequest> sent, Exception cause)
    {
        foreach (CursorRequest part in sent.Where(each => each.IsCurrent))
        {
            if (Retriable.Is(cause))
                Retry(part.Cursor, cause.Message);
            else
                part.Cursor.Error = cause;
        }
    }

    private void ApplyRecords(PartitionCursor cursor, FetchResponse.PartitionData data, ResponseBuffer buffer)
    {
        if (data.PreferredReadReplica.Value >= 0)
        {
            cursor.PreferredReplica = (data.PreferredReadReplica, Deadlines.After(options, options.MetadataMaxAge));
            return;
        }

        bool committedOnly = settings.Isolation == Isolation.ReadCommitted;
        (cursor.Backoff, cursor.Failures) = (null, null);
        cursor.LogEnd = new Offset(committedOnly ? data.LastStableOffset : data.HighWatermark);
        cursor.Gaps = metadata.Current.GapsOf(cursor.Partition);
        FetchedBatches fetched =
            new(cursor.FetchOffset, data.Records.Memory, committedOnly ? data.AbortedTransactions : null);
        if (fetched.NextOffset > cursor.FetchOffset)
        {
            fetched.Buffer = buffer.Retain();
            cursor.Add(fetched);
            cursor.LastServed = ++_served;
        }
    }

    private void ApplyError(PartitionCursor cursor, FetchResponse.PartitionData data, FetchResponse response)
    {
        ErrorCode code = data.ErrorCode;
        if (data.CurrentLeader is { } leader)
        {
            var node = response.NodeEndpoints.FirstOrDefault(each => each.NodeId == leader.LeaderId);
            HostAndPort? address = node is null ? null : new HostAndPort(node.Host, node.Port);
            if (metadata.Hint(cursor.Partition, leader.LeaderId, leader.LeaderEpoch, address))
                return;
        }

        // Only the leader decides that an offset is out of range: a follower may just be lagging.
        if (code == ErrorCode.OffsetOutOfRange && cursor.PreferredReplica is null)
            Reset(cursor, $"offset {cursor.FetchOffset} is not in the log");
        else if (code == ErrorCode.CorruptMessage)
            Report(cursor, code, "the stored records are corrupt or missing; see 'broker cluster health'");
        else if (code == ErrorCode.OffsetOutOfRange || Retriable.Is(code))
            Retry(cursor, ErrorText.MessageFor(code));
        else
            Report(cursor, code, null);
    }

    private void Truncate(PartitionCursor cursor, Offset end)
    {
        string cause = $"the log was truncated at offset {end}; consumed records from there on no longer exist";
        if (cursor.PreferredReplica is not null)
        {
            Retry(cursor, "the follower is lagging");
        }
        else if (end >= cursor.Position)
        {
            cursor.PositionEpoch = PartitionCursor.NoEpoch;
            cursor.DropBuffer();
        }
        else if (settings.OffsetReset == OffsetResetPolicy.Error)
        {
            cursor.DropBuffer();
            Report(cursor, ErrorCode.OffsetOutOfRange, cause, end);
        }
        else
        {
            _log.PositionReset(cursor.Partition, cause);
            cursor.Rewind(end);
        }
    }

    private void Reset(PartitionCursor cursor, string cause, bool isRecreated = false)
    {
        if (settings.OffsetReset == OffsetResetPolicy.Error)
        {
            cursor.IsRecreationReported = isRecreated;
            Report(cursor, ErrorCode.OffsetOutOfRange, cause);
        }
        else if (cursor.Buffered.Count > 0 || cursor.IterationStart is not null)
        {
            // The buffered records can't be fetched again, so they are returned first. The loop body may still commit
            // their offsets, which must not be taken for offsets after the reset.
            cursor.NotBefore = Deadlines.After(options, options.RetryBackoffMax);
        }
        else
        {
            _log.PositionReset(cursor.Partition, cause);
            if (isRecreated)
            {
                cursor.StartOver();
                return;
            }

            state.LastOutOfRange = (new(cursor.Partition, cursor.FetchOffset), options.Clock.GetTimestamp());
            cursor.Restart(PositionResolver.StartOf(settings));
        }
    }

    /// <summary>A group revokes a deleted topic's partitions; a manual assignment reports the deletion.</summary>
    private void Missing(PartitionCursor cursor, ClusterSnapshot snapshot, long now)
    {
        ErrorCode code = snapshot.Errors.GetValueOrDefault(cursor.Partition.Topic, ErrorCode.UnknownTopicOrPartition);
        bool isDeleted = options.Clock.GetElapsedTime(cursor.MissingSince ??= now, now) > DeletionGrace;
        Retry(cursor, ErrorText.MessageFor(code));
        if (!Retriable.Is(code) || (isDeleted && !state.IsSubscribed))
            Report(cursor, code, null);
    }

    private void Report(PartitionCursor cursor, ErrorCode code, string? cause, Offset? truncatedAt = null)
    {
        string what = $"{cursor.Partition} can't be read at offset {cursor.FetchOffset}";
        cursor.Error =
            new RequestException(code, what, cause) { Partition = cursor.Partition, TruncatedAt = truncatedAt };
        state.Notify();
    }

    private void Retry(PartitionCursor cursor, string cause)
    {
        if (cursor.Backoff is null)
            _log.FetchRetrying(cursor.Partition, cause);
        options.ReportWait($"topic '{cursor.Partition.Topic}'", cause);
        cursor.Failures = FailedFetches.After(cursor.Failures, options.Clock, cause);
        Backoff backoff = cursor.Backoff ?? new Backoff(options);
        cursor.NotBefore = Deadlines.After(options, backoff.Next());
        (cursor.Backoff, cursor.PreferredReplica) = (backoff, null);
        NeedsMetadata = true;
    }
}
