using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Replication;
using Broker.Server.Routing.Calls;
using Broker.Server.Security;
using Broker.Server.Services;

namespace Broker.Server.Routing.Requests;

/// <summary>Looks up offsets and deletes records on the leaders, which authorize the caller. Thread-safe.</summary>
internal sealed class LogRequests(BrokerRequests requests, LeaderCalls leaders)
{
    /// <summary>Long enough for an election. After it, a description is more useful without the partition.</summary>
    public static readonly TimeSpan ElectionTimeout = TimeSpan.FromSeconds(5);

    /// <summary>A leader may have to search remote storage, or wait for its quorum.</summary>
    private static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(30);

    /// <summary>
    /// Sends one request to each leader, and retries until the caller's timeout. Omits the partitions that fail.
    /// </summary>
    /// <param name="timestamp">Or <see cref="ReadPosition.Earliest"/> or <see cref="ReadPosition.Latest"/>.</param>
    public async Task<Dictionary<TopicPartition, long>> FindOffsetsAsync(
        CallContext call, IEnumerable<TopicPartition> partitions, long timestamp)
    {
        TopicPartition[] all = [.. partitions.Distinct().Where(each => ReaderOf(each) is not null)];
        var results = await leaders.Retries(call.Timeout).RunAsync(
            all,
            each => ReaderOf(each) ?? BrokerId.None,
            SendAsync,
            each => new PartResult(-1, each.Error).IsRetriable && ReaderOf(each.Partition) is not null);
        return results.Where(each => each.Error == ErrorCode.None)
            .ToDictionary(each => each.Partition, each => each.Offset);

        async Task<(TopicPartition Partition, ErrorCode Error, long Offset)[]> SendAsync(
            BrokerId reader, TopicPartition[] led)
        {
            BrokerReply<ListOffsetsResponse> reply = await requests.TryBrokerAsync(
                call with { Timeout = ResponseTimeout }, reader, RequestFor(led, timestamp), 7,
                () => led.All(each => ReaderOf(each) != reader));
            var found = (
                from topic in reply.Response?.Topics ?? []
                from each in topic.Partitions
                select (new TopicPartition(topic.Name, each.PartitionIndex), each.ErrorCode, each.Offset))
                .ToDictionary(each => each.Item1);
            return [.. led.Select(each => found.GetValueOrDefault(each, (each, ErrorCode.LeaderNotAvailable, -1)))];
        }
    }

    /// <summary>The offsets of all the given partitions of a topic, in their order.</summary>
    /// <exception cref="AdminException">A partition has no leader.</exception>
    public async Task<long[]> RequireOffsetsAsync(CallContext call, string topic, int[] partitions, long timestamp)
    {
        var found = await FindOffsetsAsync(call, partitions.Select(each => new TopicPartition(topic, each)), timestamp);
        return Array.ConvertAll(partitions, each => found.TryGetValue(new(topic, each), out long offset)
            ? offset
            : throw (ReaderOf(new(topic, each)) is null
                ? new AdminException(ErrorCode.UnknownTopicOrPartition, $"{topic}-{each} does not exist.")
                : new AdminException(ErrorCode.LeaderNotAvailable, $"{topic}-{each} has no reachable leader.")));
    }

    /// <returns>REQUEST_TIMED_OUT if the records may or may not have been deleted.</returns>
    public async Task<ErrorCode> DeleteRecordsAsync(CallContext call, TopicImage topic, int partition, long before)
    {
        var request = new DeleteRecordsRequest { TimeoutMs = (int)call.Timeout.TotalMilliseconds };
        request.Topics.Add().Name = topic.Name;
        request.Topics[0].Partitions.Add(new() { PartitionIndex = partition, Offset = before });

        // A busy partition reports THROTTLING_QUOTA_EXCEEDED, which is retried too.
        var reply = await requests.TryLeaderAsync(
            call with { Timeout = ResponseTimeout }, new(topic.Id, partition), request, 2,
            each => ErrorOf(each) == ErrorCode.ThrottlingQuotaExceeded ? ErrorCode.NotEnoughReplicas : ErrorOf(each));
        return reply.Response is { } response ? ErrorOf(response)
            : reply.IsUncertain ? ErrorCode.RequestTimedOut
            : reply.Error;

        static ErrorCode ErrorOf(DeleteRecordsResponse response) => response.Topics[0].Partitions[0].ErrorCode;
    }

    private static ListOffsetsRequest RequestFor(IEnumerable<TopicPartition> partitions, long timestamp)
    {
        var request = new ListOffsetsRequest();
        foreach (IGrouping<string, int> indexes in partitions.GroupBy(each => each.Topic, each => each.Partition))
        {
            ListOffsetsRequest.ListOffsetsTopic topic = request.Topics.Add();
            topic.Name = indexes.Key;
            foreach (int index in indexes)
                topic.Partitions.Add(new() { PartitionIndex = index, CurrentLeaderEpoch = -1, Timestamp = timestamp });
        }

        return request;
    }

    /// <summary>Null if the partition does not exist.</summary>
    private BrokerId? ReaderOf(TopicPartition wanted) =>
        leaders.Cluster.Image.FindTopic(wanted.Topic) is { } topic && (uint)wanted.Partition < topic.Partitions.Count
            ? leaders.Cluster.ReaderOf(topic, wanted.Partition).Leader
            : null;
}
