using Broker.Chaos.Clusters;
using Broker.Chaos.Runs;
using Broker.Client;
using Broker.Model;
using Stopwatch = System.Diagnostics.Stopwatch;

namespace Broker.Chaos.Harness.Soak;

/// <summary>
/// Gives the balancer work: drains one broker after another, and takes the mark back, so that it gets replicas again.
/// </summary>
internal sealed class Drains(NodeCluster cluster, Progress progress)
{
    private static readonly TimeSpan Draining = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan Refilling = TimeSpan.FromSeconds(50);
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(2);

    private readonly Dictionary<TopicPartition, HashSet<BrokerId>> _placements = [];
    private BrokerId? _marked;
    private int _moves;

    /// <summary>The moves that were seen to complete.</summary>
    public int Moves => Volatile.Read(ref _moves);

    public async Task RunAsync(CancellationToken until)
    {
        await using BrokerClient client = BrokerClient.Create(cluster.Connection);

        // The random operator drains the last one.
        Node[] drained = [.. cluster.Nodes.SkipLast(1).Where(node => node.Id != SoakCluster.LongLived)];
        for (int round = 0; ; round++)
        {
            BrokerId broker = new(drained[round % drained.Length].Id);
            await WatchAsync(client, TimeSpan.Zero, until);
            _marked = broker;
            await RetryAsync(() => client.Draining.SetAsync(broker, true, until), until);
            progress.Say($"draining broker {broker}");
            await WatchAsync(client, Draining, until);
            await RetryAsync(() => client.Draining.SetAsync(broker, false, until), until);
            await WatchAsync(client, Refilling, until);
        }
    }

    /// <summary>After <see cref="RunAsync"/>: ends the drain and pauses the balancer.</summary>
    /// <returns>Whether the running moves finished in time.</returns>
    public async Task<bool> FinishAsync(CancellationToken token)
    {
        await using BrokerClient client = BrokerClient.Create(cluster.Connection);
        using CancellationTokenSource limit = CancellationTokenSource.CreateLinkedTokenSource(token);
        limit.CancelAfter(cluster.HealTimeout);
        try
        {
            await RetryAsync(() => client.Balancer.PauseAsync(limit.Token), limit.Token);
            if (_marked is { } broker)
                await RetryAsync(() => client.Draining.SetAsync(broker, false, limit.Token), limit.Token);
            for (int running = int.MaxValue; running > 0;)
            {
                await Task.Delay(PollInterval, limit.Token);
                await TryAsync(async () => running = (await client.Admin.ListReassignmentsAsync(limit.Token)).Count);
            }

            return true;
        }
        catch (OperationCanceledException) when (!token.IsCancellationRequested)
        {
            return false;
        }
    }

    private static async Task<bool> TryAsync(Func<Task> call)
    {
        try
        {
            await call();
            return true;
        }
        catch (Exception failure) when (failure is RequestException or UnreachableException)
        {
            return false;
        }
    }

    private static async Task RetryAsync(Func<Task> call, CancellationToken until)
    {
        while (!await TryAsync(call))
            await Task.Delay(PollInterval, until);
    }

    private async Task WatchAsync(BrokerClient client, TimeSpan time, CancellationToken until)
    {
        long started = Stopwatch.GetTimestamp();
        do
        {
            await Task.Delay(PollInterval, until);
            await TryAsync(async () => CountMoves(await client.Admin.ListTopicsAsync(until)));
        }
        while (Stopwatch.GetElapsedTime(started) < time);
    }

    private void CountMoves(IReadOnlyList<TopicDescription> topics)
    {
        // During a move, a partition lists its old and new replicas.
        var settled = from topic in topics
                      where !topic.Name.StartsWith(SoakOperator.Prefix, StringComparison.Ordinal)
                      from partition in topic.Partitions
                      where partition.Replicas.Count == NodeCluster.DefaultReplicas
                      select (Name: new TopicPartition(topic.Name, partition.Index), partition.Replicas);
        foreach ((TopicPartition name, IReadOnlyList<BrokerId> replicas) in settled)
        {
            if (_placements.TryGetValue(name, out HashSet<BrokerId>? before) && !before.SetEquals(replicas))
                Interlocked.Increment(ref _moves);
            _placements[name] = [.. replicas];
        }
    }
}
