using System.Text.Json.Serialization;
using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Replication;
using Broker.Server.Controller;
using Broker.Server.Queues;
using Broker.Server.Queues.Transient;
using Broker.Server.Timing;

namespace Broker.Server.Monitoring;

/// <summary>
/// Collects the counts of replicated and transient queues, with one call to each of their leaders or owners. That is
/// no use of a queue, and wakes no Raft group. Callers authorize. Thread-safe.
/// </summary>
internal sealed partial class QueueDepths(
    IClusterView cluster, PeerMesh mesh, ShareReplicas replicas, TransientQueues transient, TimeProvider time)
{
    /// <summary>A result is null if the broker does not serve the part.</summary>
    public static readonly PeerCall<QueuePart[], QueueDepth?[]> Call = new(
        PeerMethods.QueueDepths,
        PeerCodec.Json(DepthJson.Default.QueuePartArray),
        PeerCodec.Json<QueueDepth?[]>(DepthJson.Default.QueueDepthArray!));

    private const int PartsPerCall = 5_000;

    // The handler yields, because a scan of thousands of queues must not stall the peer connection's reader.
    public void Serve() => mesh.Serve(Call, async (_, parts, _) =>
    {
        await Task.Yield();
        return await ReadAsync(parts);
    });

    /// <summary>The leader of a partition, or the owner of a transient queue.</summary>
    public BrokerId LeaderOf(TopicId queue, int partition) => cluster.Image.FindTopic(queue) is { } topic
        ? cluster.LeaderOf(topic, partition).Leader
        : cluster.Image.FindQueue(queue)?.Owner ?? BrokerId.None;

    /// <summary>Omits a queue unless all its partitions report within the timeout.</summary>
    /// <param name="findsOldest">Also finds the age of each backlog, which can take a read from disk.</param>
    public async Task<Dictionary<TopicId, QueueDepth>> SurveyAsync(
        IEnumerable<TopicId> queues, bool findsOldest, TimeSpan timeout, CancellationToken token)
    {
        ClusterImage image = cluster.Image;
        QueuePart[] parts =
        [
            .. from id in queues.Distinct()
               from index in Enumerable.Range(0, image.FindTopic(id)?.Partitions.Count ?? 1)
               select new QueuePart(id.Value, index, findsOldest),
        ];
        Retries retries = new(time, timeout, token);
        (TopicId Queue, QueueDepth? Depth)[] reports = await retries.RunAsync(
            parts, each => LeaderOf(new(each.Queue), each.Partition), SendAsync,
            each => each.Depth is null && Exists(each.Queue));
        token.ThrowIfCancellationRequested();
        return reports.GroupBy(each => each.Queue, each => each.Depth).Where(queue => !queue.Contains(null))
            .ToDictionary(
                queue => queue.Key,
                queue => QueueDepth.Sum(queue!) with { Consumers = queue.Max(each => each!.Consumers) });

        async Task<(TopicId Queue, QueueDepth? Depth)[]> SendAsync(BrokerId leader, QueuePart[] led)
        {
            List<QueueDepth?> depths = [];
            foreach (QueuePart[] some in led.Chunk(PartsPerCall))
            {
                TimeSpan left = timeout - retries.Elapsed;
                QueueDepth?[]? received = leader == cluster.Self ? await ReadAsync(some)
                    : !cluster.IsAlive(leader) || left <= TimeSpan.Zero ? null
                    : (await mesh.SendAsync(leader, Call, some, left, token)).Value;
                depths.AddRange(received?.Length == some.Length ? received : new QueueDepth?[some.Length]);
            }

            return [.. led.Zip(depths, (part, depth) => (new TopicId(part.Queue), depth))];
        }
    }

    private bool Exists(TopicId queue) => cluster.Image.FindQueue(queue) is not null;

    private async Task<QueueDepth?[]> ReadAsync(QueuePart[] parts)
    {
        var depths = new QueueDepth?[parts.Length];
        long began = time.GetTimestamp();
        foreach ((int index, QueuePart part) in parts.Index())
        {
            SharePartition? share = replicas.Find(new(new TopicId(part.Queue), part.Partition)) is { } replica
                ? Array.Find(replica.Led(), each => each.Kind.OwnsTopic)
                : transient.Find(new(part.Queue))?.Share;
            if (share is null)
                continue;

            // One at a time, because a new leader has the backlogs of thousands of queues to read.
            if (BacklogCounter.MaxWait - time.GetElapsedTime(began) is { Ticks: > 0 } left
                && BacklogCounter.UpdateAsync(share) is { IsCompleted: false } update)
            {
                await update.WithinAsync(left, time, CancellationToken.None);
            }

            if (part.FindsOldest && share.Describe().Backlog > 0)
                await share.Reader.FindOldestAsync();
            if (share.Describe() is not { Error: ErrorCode.None, StartOffset: >= 0 } state)
                continue;
            long? age = part.FindsOldest ? state.OldestAgeMs : null;
            depths[index] = QueueDepth.Of(state.Backlog, state.InFlight, state.Delayed, state.PendingDeadLetters, age)
                with
            { Consumers = share.Consumers.Count() };
        }

        return depths;
    }

    [JsonSerializable(typeof(QueuePart[]))]
    [JsonSerializable(typeof(QueueDepth[]))]
    private sealed partial class DepthJson : JsonSerializerContext;
}

internal sealed record QueuePart(
    Guid Queue,
    int Partition,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] bool FindsOldest = false);
