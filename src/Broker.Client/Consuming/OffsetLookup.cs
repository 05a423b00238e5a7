using Broker.Client.Connections;
using Broker.Client.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;

namespace Broker.Client.Consuming;

/// <summary>Turns positions into offsets by asking the partitions' leaders.</summary>
internal sealed class OffsetLookup(
    ClientOptions options, ConnectionPool pool, MetadataCache metadata, Isolation isolation)
{
    private const int NotChecked = -1;

    private readonly LeaderWatch _leaders = new(options, pool, metadata);

    public async Task<int> PartitionCountAsync(string topic, CancellationToken token)
    {
        TopicNames.Validate(topic);
        ClusterSnapshot snapshot = await metadata.GetAsync(topic, token).ConfigureAwait(false);
        return snapshot.Topics.TryGetValue(topic, out TopicSnapshot? known)
            ? known.Leaders.Length
            : throw new RequestException(
                snapshot.Errors.GetValueOrDefault(topic, ErrorCode.UnknownTopicOrPartition),
                $"topic '{topic}' can't be read");
    }

    public async Task<Offset> ResolveAsync(TopicPartition partition, StartPosition position, CancellationToken token)
    {
        // The partition may have been added since the metadata was cached.
        int count = await PartitionCountAsync(partition.Topic, token).ConfigureAwait(false);
        if ((uint)partition.Partition >= count
            && (await metadata.RefreshAsync(token).ConfigureAwait(false)).LeaderOf(partition) is null)
        {
            throw new RequestException(ErrorCode.UnknownTopicOrPartition, $"{partition} can't be read");
        }

        if (position.Offset is { } offset)
        {
            return offset;
        }

        Offset found = await AskAsync(partition, position.Timestamp, token).ConfigureAwait(false);
        if (found.Value >= 0)
        {
            return found;
        }

        // No record is that new, so the position is the end. A record may be appended before the end is read.
        Offset end = await AskAsync(partition, StartPosition.LatestTimestamp, token).ConfigureAwait(false);
        found = await AskAsync(partition, position.Timestamp, token).ConfigureAwait(false);
        return found.Value >= 0 ? found : end;
    }

    /// <summary>Returns the leader's response as it is: -1 if there is no such offset.</summary>
    public async Task<Offset> AskAsync(TopicPartition partition, long timestamp, CancellationToken token)
    {
        Backoff backoff = new(options);
        long giveUp = Deadlines.After(options, options.OperationTimeout);
        while (true)
        {
            (ErrorCode code, Offset offset) = await TryAskAsync(partition, timestamp, token).ConfigureAwait(false);
            if (code == ErrorCode.None)
            {
                return offset;
            }

            if (!Retriable.Is(code) || Deadlines.HasPassed(options, giveUp))
            {
                throw new RequestException(code, $"{partition}: offset lookup failed");
            }

            options.ReportWait($"topic '{partition.Topic}'", code);
            await Task.Delay(backoff.Next(), options.Clock, token).ConfigureAwait(false);
            await metadata.RefreshThroughOutageAsync(giveUp, token).ConfigureAwait(false);
        }
    }

    private async Task<(ErrorCode Code, Offset Offset)> TryAskAsync(
        TopicPartition partition,
        long timestamp,
        CancellationToken token
    )
    {
        if (metadata.Current.AddressOfLeader(partition) is not { } address)
        {
            return (ErrorCode.LeaderNotAvailable, default);
        }

        ListOffsetsRequest request = new() { IsolationLevel = (sbyte)isolation };
        ListOffsetsRequest.ListOffsetsTopic topic = request.Topics.Add();
        topic.Name = partition.Topic;
        ListOffsetsRequest.ListOffsetsPartition asked = topic.Partitions.Add();
        asked.PartitionIndex = partition.Partition;
        asked.CurrentLeaderEpoch = NotChecked;
        asked.Timestamp = timestamp;
        try
        {
            ListOffsetsResponse response = await _leaders
                .AskAsync(address, [partition], request, TimeSpan.Zero, token)
                .ConfigureAwait(false);
            ListOffsetsResponse.ListOffsetsPartitionResponse answer = response.Topics.Single().Partitions.Single();
            return (answer.ErrorCode, new Offset(answer.Offset));
        }
        catch (UnreachableException)
        {
            return (ErrorCode.LeaderNotAvailable, default);
        }
    }
}
