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
        long deadline = leaders.Deadlines.After(call.Timeout);
        call = call with { Timeout = ResponseTimeout };
        Dictionary<TopicPartition, long> found = [];
        HashSet<TopicPartition> pending = [.. partitions];
        for (int attempt = 0; ; attempt++)
        {
            pending.RemoveWhere(each => ReaderOf(each) is null);
            var sent = pending.GroupBy(each => ReaderOf(each) ?? BrokerId.None).Select(led => requests.TryBrokerAsync(
                call, led.Key, RequestFor(led, timestamp), 7, () => led.All(p => ReaderOf(p) != led.Key))).ToArray();
            await Waiting.AllAsync(sent);
            foreach (var topic in sent.SelectMany(each => each.Result.Response?.Topics ?? []))
            {
                foreach (var result in topic.Partitions)
                {
                    var partition = new TopicPartition(topic.Name, result.PartitionIndex);
                    if (result.ErrorCode == ErrorCode.None)
                        found[partition] = result.Offset;
                    if (!new PartResult(-1, result.ErrorCode).IsRetriable)
                        pending.Remove(partition);
                }
            }

            if (pending.Count == 0 || !await leaders.PauseAsync(attempt, deadline))
                return found;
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
