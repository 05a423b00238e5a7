using Broker.Metadata;
using Broker.Model;
using Broker.Server.Controller;
using Broker.Server.Queues;
using Broker.Server.Queues.Transient;

namespace Broker.Server.Node;

/// <summary>Runs the timed work of queues and retention at once, after a test has skipped time.</summary>
internal sealed class DueWork(NodeReplicas replicas, IClusterView cluster)
{
    /// <inheritdoc cref="BrokerNode.RunDueWorkAsync"/>
    public async Task<string?> RunAsync(CancellationToken cancellation)
    {
        if (FindUnready() is { } unready)
            return $"it does not serve {unready} yet";

        TransientQueue[] transient = replicas.Queues.Transient.All();
        IEnumerable<SharePartition> shares = replicas.Queues.Replicas.Led().Concat(transient.Select(one => one.Share));
        string?[] obstacles = await Task.WhenAll(shares.Select(share => RunAsync(share, cancellation)));
        Array.ForEach(transient, queue => queue.Expired());
        return await replicas.Retention.CheckNowAsync(cancellation) is { } untrimmed
            ? $"retention is not committed in {untrimmed}"
            : obstacles.OfType<string>().FirstOrDefault();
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
