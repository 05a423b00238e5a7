using Broker.Metadata;
using Broker.Model;
using Broker.Replication;
using Broker.Server.Controller;
using Broker.Server.Queues;

namespace Broker.Server.Node;

/// <summary>Runs the timed work of queues and retention at once, after a test has skipped time.</summary>
internal sealed class DueWork(NodeReplicas replicas, IClusterView cluster)
{
    private IEnumerable<SharePartition> Shares =>
        replicas.Queues.Replicas.Led().Concat(replicas.Queues.Transient.All().Select(queue => queue.Share));

    /// <inheritdoc cref="BrokerNode.RunDueWorkAsync"/>
    public async Task<string?> RunAsync(CancellationToken cancellation) =>
        await RunQueuesAsync(cancellation)
        ?? (await replicas.Retention.CheckNowAsync(cluster.IsAlive, cancellation) is { } waiting
            ? $"retention waits for a replica of {cluster.Image.FindTopic(waiting.Topic)?.Name}-{waiting.Index}"
            : null);

    /// <param name="readers">The share groups and topics to which a consumer is known to have subscribed.</param>
    public IEnumerable<QueueOutlook> Inspect(IReadOnlySet<(string Group, string Topic)> readers)
    {
        SharePartition[] shares = [.. Shares];
        foreach (SharePartition share in shares)
        {
            bool hasReader = readers.Contains((share.Group, share.Topic));
            yield return QueueOutlook.Of(share, replicas.Queues.Resources, hasReader);
        }

        // A group's first fetch creates its state.
        foreach ((string group, string name) in readers)
        {
            TopicImage? topic = cluster.Image.FindTopic(name);
            int led = Enumerable.Range(0, topic?.Partitions.Count ?? 0)
                .Count(index => cluster.LeaderOf(topic!, index).Leader == cluster.Self);
            if (shares.Count(share => (share.Group, share.Topic) == (group, name) && share.Start is not null) < led)
                yield return QueueOutlook.Idle with { Work = $"'{group}' has not fetched from '{name}' yet" };
        }
    }

    /// <summary>Like <see cref="RunAsync(CancellationToken)"/>, without retention.</summary>
    public async Task<string?> RunQueuesAsync(CancellationToken cancellation)
    {
        if (FindUnready() is { } unready)
            return $"it does not serve {unready} yet";

        await replicas.Discards.Gate.WaitAsync(null, cancellation);
        await replicas.Queues.Cleaner.ExpireNowAsync();
        Task<string?>[] runs = [.. Shares.Select(share => RunAsync(share, cancellation))];
        await Waiting.AllAsync(runs);
        foreach (Task<string?> run in runs)
        {
            if (await run is { } obstacle)
                return obstacle;
        }

        return null;
    }

    private static async Task<string?> RunAsync(SharePartition share, CancellationToken cancellation)
    {
        if (share.NeedsIndex)
            await share.Indexer.RunNowAsync(cancellation);
        share.Expired();
        if (!await share.Flush())
            return $"the state of '{share.Group}' is not committed";

        await share.DeadLetters.DrainAsync();
        return share.DeadLetters.Error is { } error ? $"the dead letters of '{share.Group}' wait: {error}"
            : share.Indexer.HasFailed ? $"the jobs of '{share.Group}' cannot be read"
            : share.IsClosed ? $"the leader of '{share.Topic}' is changing"
            : null;
    }

    private string? FindUnready() => (
        from topic in cluster.Image.Topics.Values
        from index in Enumerable.Range(0, topic.Partitions.Count)
        where cluster.LeaderOf(topic, index).Leader == cluster.Self
            && replicas.Host.Find(new PartitionId(topic.Id, index)) is not { Status.IsLeaderReady: true }
        select $"{topic.Name}-{index}").FirstOrDefault();
}
