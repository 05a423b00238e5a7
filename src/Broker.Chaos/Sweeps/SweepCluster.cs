using Broker.Chaos.Clusters;
using Broker.Client;
using Broker.Client.Health;
using Broker.Model;
using Stopwatch = System.Diagnostics.Stopwatch;

namespace Broker.Chaos.Sweeps;

/// <summary>Brings the cluster to the state in which a pattern begins.</summary>
internal sealed class SweepCluster(NodeCluster cluster)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(300);
    private static readonly TimeSpan BalanceTimeout = TimeSpan.FromSeconds(30);

    /// <summary>Waits until every broker is ready, every replica is in sync, and health reports no error.</summary>
    /// <returns>Null, or what is still wrong after the heal timeout.</returns>
    public Task<string?> WaitUntilHealthyAsync(CancellationToken token) => WaitAsync(
        cluster.HealTimeout,
        async client =>
        {
            if (!await cluster.AreReadyAsync())
                return "a broker is not ready";
            if (await Wholeness.FindFaultAsync(cluster.Connection, cluster.Nodes.Count, token) is { } missing)
                return $"still missing: {missing}";
            ClusterHealthReport health = await ClusterHealthCheck.RunAsync(client, token);
            return health.ClusterProblems().Where(problem => problem.Severity != HealthSeverity.Note)
                .Concat(health.Warnings.Where(problem => problem.Condition is "link_down" or "broker_isolated"))
                .Concat(health.Partitions.Select(partition => partition.ToProblem()))
                .FirstOrDefault()?.ToString();
        },
        token);

    /// <summary>Elects the preferred leaders, so that each broker leads a partition and both coordinators.</summary>
    /// <returns>Null, or a partition that still has another leader.</returns>
    public Task<string?> BalanceAsync(CancellationToken token) => WaitAsync(
        BalanceTimeout,
        async client =>
        {
            TopicPartition[] misplaced =
            [
                .. from topic in await client.Admin.ListTopicsAsync(token)
                   from partition in topic.Partitions
                   where partition.Leader != partition.Replicas[0]
                   select new TopicPartition(topic.Name, partition.Index),
            ];
            if (misplaced.Length == 0)
                return null;
            await client.Partitions.ElectPreferredLeadersAsync(misplaced, token);
            return $"{misplaced[0]} is not led by its preferred replica";
        },
        token);

    private async Task<string?> WaitAsync(
        TimeSpan limit, Func<BrokerClient, Task<string?>> findObstacle, CancellationToken token)
    {
        await using BrokerClient client =
            BrokerClient.Create(cluster.Connection with { OperationTimeout = TimeSpan.FromSeconds(10) });
        for (long started = Stopwatch.GetTimestamp(); ; await Task.Delay(PollInterval, token))
        {
            string? obstacle;
            try
            {
                obstacle = await findObstacle(client);
            }
            catch (Exception failure) when (failure is RequestException or UnreachableException)
            {
                obstacle = failure.Message;
            }

            if (obstacle is null || Stopwatch.GetElapsedTime(started) > limit)
                return obstacle;
        }
    }
}
