using System.Diagnostics;
using Broker.Chaos.Clusters;
using Broker.Chaos.Faults;
using Broker.Chaos.Scenarios;
using Broker.Chaos.Workloads;
using Broker.Client;
using Broker.Client.Administration;
using Broker.Model;
using Broker.Protocol;
using UnreachableException = Broker.Client.UnreachableException;

namespace Broker.Chaos.Deployments;

/// <summary>A cluster as any Kafka client sees it. Only the run's own topics and groups are described.</summary>
internal sealed class DeployedCluster(Stage stage, TimeSpan healTimeout)
{
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan WatchInterval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan MinWatchTimeout = TimeSpan.FromSeconds(1.5);

    /// <summary>How long it took to connect to each broker at the last health check.</summary>
    private readonly Dictionary<BrokerId, TimeSpan> _connectTimes = [];

    /// <summary>The brokers at the start. All of them must be back after each fault.</summary>
    public IReadOnlyList<int> Brokers { get; private set; } = [];

    /// <summary>Whether the run's partitions accept writes without one replica, as of the last health check.</summary>
    public bool HasSpareReplica { get; private set; }

    private ClientOptions Connection => stage.Library.Connection with
    {
        ConnectTimeout = RequestTimeout,
        RequestTimeout = RequestTimeout,
        OperationTimeout = RequestTimeout,
    };

    public async Task<ClusterDescription> DiscoverAsync(CancellationToken token)
    {
        await using BrokerClient client = await BrokerClient.ConnectAsync(stage.Library.Connection, token);
        ClusterDescription cluster = await client.Admin.DescribeClusterAsync(token);
        Brokers = [.. cluster.Brokers.Select(broker => broker.Id.Value)];
        return cluster;
    }

    /// <summary>Waits until every broker responds, and the run's partitions have leaders and full ISRs.</summary>
    /// <returns>What is still missing after the timeout, or null.</returns>
    public async Task<string?> FindMissingAsync(CancellationToken token, TimeSpan? timeout = null)
    {
        long started = Stopwatch.GetTimestamp();
        while (await CheckAsync(token) is { } missing)
        {
            if (Stopwatch.GetElapsedTime(started) > (timeout ?? healTimeout))
                return missing;
            await Task.Delay(RetryInterval, token);
        }

        return null;
    }

    /// <summary>Connects to a broker again and again, until it fails to respond or the token is cancelled.</summary>
    /// <returns>What was observed, or null if the broker always responded.</returns>
    public async Task<string?> WatchAsync(BrokerDescription broker, CancellationToken until)
    {
        // A broker that is always slow to connect to must not prove a fault.
        TimeSpan timeout = MinWatchTimeout + (3 * _connectTimes.GetValueOrDefault(broker.Id));

        // Without a second attempt, so that even a quick restart is noticed.
        ClientOptions once = Connection with
        {
            BootstrapServers = [broker.Address],
            ConnectTimeout = timeout,
            RequestTimeout = timeout,
            OperationTimeout = timeout,
            RetryBackoff = 4 * timeout,
            RetryBackoffMax = 4 * timeout,
        };
        try
        {
            while (await Deadline.SleepAsync(WatchInterval, until))
                await (await BrokerClient.ConnectAsync(once, CancellationToken.None)).DisposeAsync();
            return null;
        }
        catch (Exception failure) when (failure is RequestException or UnreachableException or IOException)
        {
            return $"broker {broker.Id.Value} did not respond";
        }
    }

    /// <summary>The brokers that a step targets now, and their description.</summary>
    /// <exception cref="ClusterException">No broker has that role.</exception>
    public async Task<(BrokerDescription[] Brokers, string Text)> FindAsync(
        FaultStep step, Random dice, CancellationToken token)
    {
        if (step is { Aim: null, Broker: null })
            return ([], "no broker");

        await using BrokerClient client = await BrokerClient.ConnectAsync(Connection, token);
        BrokerDescription[] all =
            [.. (await client.Admin.DescribeClusterAsync(token)).Brokers.OrderBy(broker => broker.Id.Value)];
        dice.Shuffle(all);
        (BrokerDescription[] brokers, string role) = step.Aim switch
        {
            null => Only((new BrokerId(step.Broker!.Value), "by id")),
            Aim.One => (all[..1], "any"),
            Aim.Minority => (all[..((all.Length - 1) / 2)], "a minority"),
            Aim.Majority => (all[..((all.Length / 2) + 1)], "a majority"),
            Aim.All => (all, "all"),
            Aim.MetadataLeader => Only(((await client.Quorum.DescribeAsync(token)).Leader, "metadata leader")),
            Aim.Coordinator => Only(await FindCoordinatorAsync(client, token)),
            _ => Only(await FindLeaderAsync(client, dice, token)),
        };
        string ids = string.Join(", ", brokers.Select(broker => broker.Id.Value).Order());
        return brokers.Length == 0
            ? throw new ClusterException($"none of the {all.Length} registered brokers matches the target ({role})")
            : (brokers, $"{(brokers.Length == 1 ? "broker" : "brokers")} {ids} ({role})");

        (BrokerDescription[], string) Only((BrokerId Id, string Role) match) =>
            (Array.FindAll(all, broker => broker.Id == match.Id), match.Role);
    }

    private static async Task<int> MinInSyncAsync(BrokerClient client, string topic, CancellationToken token)
    {
        try
        {
            var configs = await client.Configs.DescribeAsync(ConfigResourceType.Topic, topic, token);
            string? value = configs.FirstOrDefault(config => config.Name == "min.insync.replicas")?.Value;
            return int.TryParse(value, out int replicas) ? replicas : 1;
        }
        catch (RequestException denied) when (denied.Code == ErrorCode.TopicAuthorizationFailed)
        {
            // A run does not require DescribeConfigs.
            return 1;
        }
    }

    private async Task<(BrokerId, string)> FindLeaderAsync(BrokerClient client, Random dice, CancellationToken token)
    {
        var partitions = await stage.Keys.DescribeAsync(client, token);
        if (partitions.Count == 0)
            return (BrokerId.None, "leader");
        (TopicPartition name, PartitionDescription state) = partitions[dice.Next(partitions.Count)];
        return (state.Leader, $"leads {name}");
    }

    private async Task<(BrokerId, string)> FindCoordinatorAsync(BrokerClient client, CancellationToken token) =>
        stage.Names switch
        {
            { Groups: [var group, ..] } =>
                ((await client.Groups.DescribeAsync(group, token)).Coordinator, $"coordinates {group}"),
            { ShareGroups: [var group, ..] } =>
                ((await client.Queues.DescribeAsync(group, token)).Coordinator, $"coordinates {group}"),
            _ => (BrokerId.None, "coordinator"),
        };

    private async Task<string?> CheckAsync(CancellationToken token)
    {
        string missing = "a response from the cluster";
        try
        {
            await using BrokerClient client = await BrokerClient.ConnectAsync(Connection, token);
            IReadOnlyList<BrokerDescription> brokers = (await client.Admin.DescribeClusterAsync(token)).Brokers;
            if (Brokers.Except(brokers.Select(broker => broker.Id.Value)).ToArray() is [int absent, ..])
                return $"broker {absent}";

            // A broker stays in the metadata for some time after it has died.
            foreach (BrokerDescription broker in brokers)
            {
                missing = $"a response from broker {broker.Id.Value}";
                long started = Stopwatch.GetTimestamp();
                await using BrokerClient direct =
                    await BrokerClient.ConnectAsync(Connection with { BootstrapServers = [broker.Address] }, token);
                _connectTimes[broker.Id] = Stopwatch.GetElapsedTime(started);
            }

            missing = "the state of the partitions";
            var partitions = await stage.Keys.DescribeAsync(client, token);
            bool hasSpare = true;
            foreach (var topic in partitions.GroupBy(each => each.Name.Topic, each => each.State.Replicas.Count))
                hasSpare &= topic.Min() >= 3 && topic.Min() > await MinInSyncAsync(client, topic.Key, token);
            HasSpareReplica = hasSpare;
            return partitions.Count == 0 ? "the run's topics" : partitions.Select(each =>
                each.State.Leader == BrokerId.None ? $"the leader of {each.Name}"
                : each.State.InSync.Count < each.State.Replicas.Count ? $"an in-sync replica of {each.Name}"
                : null).FirstOrDefault(problem => problem is not null);
        }
        catch (Exception failure) when (failure is RequestException or UnreachableException or IOException)
        {
            return $"{missing} ({failure.Message})";
        }
    }
}
