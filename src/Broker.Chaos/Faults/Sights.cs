using Broker.Chaos.Clusters;
using Broker.Chaos.Workloads.Liveness;
using Broker.Client;
using Broker.Model;

namespace Broker.Chaos.Faults;

/// <summary>Finds who is meant by an aim at this moment. Where the cluster can't say, any broker will do.</summary>
/// <param name="cluster">Who can be hit.</param>
/// <param name="isPlayed">Whether clients use this partition, so that its leader is worth hitting.</param>
internal sealed class Sights(NodeCluster cluster, Func<TopicPartition, bool> isPlayed)
{
    private const string GroupTopic = "__consumer_offsets";
    private const string TransactionTopic = "__transaction_state";

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(3);

    /// <summary>The broker that a fault must not hit, if any.</summary>
    public Func<Fault, Node?> Spared { get; init; } = _ => null;

    public async Task<Victims> FindAsync(Strike strike, Random dice)
    {
        Victims victims =
            strike.Broker is { } id ? new Victims([cluster[id]], "by id") : await FindAsync(strike.Aim, dice);
        if (Spared(strike.Fault) is not { } spared || !victims.Nodes.Contains(spared))
            return victims;
        Node[] others = [.. cluster.Nodes.Except([spared])];
        return victims.Nodes.Count == 1
            ? new Victims([others[dice.Next(others.Length)]], $"instead of broker {spared.Id}")
            : new Victims([.. victims.Nodes.Except([spared])], $"{victims.Why}, except broker {spared.Id}");
    }

    public async Task<Victims> FindAsync(Aim aim, Random dice)
    {
        Node[] shuffled = [.. cluster.Nodes];
        dice.Shuffle(shuffled);
        int minority = (shuffled.Length - 1) / 2;
        return aim switch
        {
            Aim.One => new Victims([shuffled[0]], "any"),
            Aim.Minority => new Victims(shuffled[..minority], "a minority"),
            Aim.Majority => new Victims(shuffled[..(minority + 1)], "a majority"),
            Aim.All => new Victims(cluster.Nodes, "all"),
            Aim.Clients => new Victims([], "clients"),
            Aim.Program => new Victims([], "the program"),
            _ => await AskAsync(aim, dice) ?? new Victims([shuffled[0]], "random: no broker matched"),
        };
    }

    private async Task<Victims?> AskAsync(Aim aim, Random dice)
    {
        int at = dice.Next(int.MaxValue);
        ClientOptions options = cluster.Connection with
        {
            ConnectTimeout = Patience,
            RequestTimeout = Patience,
            OperationTimeout = Patience,
        };
        try
        {
            await using BrokerClient client = await BrokerClient.ConnectAsync(options);
            if (aim == Aim.MetadataLeader)
            {
                return Named((await client.Admin.DescribeClusterAsync()).Controller, "metadata leader");
            }

            IReadOnlyList<TopicDescription> topics = await client.Admin.ListTopicsAsync();
            string[] coordinating = aim == Aim.Coordinator ? await FindCoordinatingAsync(client) : [];
            var partitions = topics
                .SelectMany(topic => topic.Partitions.Select(
                    partition => (Name: new TopicPartition(topic.Name, partition.Index), partition.Leader)))
                .Where(partition => aim == Aim.Coordinator
                    ? coordinating.Contains(partition.Name.Topic)
                    : isPlayed(partition.Name))
                .ToList();
            return partitions.Count == 0
                ? null
                : Named(partitions[at % partitions.Count].Leader, $"leads {partitions[at % partitions.Count].Name}");
        }
        catch (Exception failure) when (failure is RequestException or UnreachableException)
        {
            return null;
        }
    }

    /// <summary>The probes use both kinds of coordinator, but the workload may use only one.</summary>
    private static async Task<string[]> FindCoordinatingAsync(BrokerClient client)
    {
        try
        {
            bool hasGroups = (await client.Groups.ListAsync()).Groups.Any(group => !Probes.Owns(group.Id));
            bool hasTransactions = (await client.Transactions.ListAsync()).Any(each => !Probes.Owns(each.Id));
            if (hasGroups != hasTransactions)
                return [hasGroups ? GroupTopic : TransactionTopic];
        }
        catch (Exception failure) when (failure is RequestException or UnreachableException)
        {
            // Another fault is active.
        }

        return [GroupTopic, TransactionTopic];
    }

    private Victims? Named(BrokerId leader, string why) =>
        cluster.Nodes.FirstOrDefault(node => node.Id == leader.Value) is { } found ? new Victims([found], why) : null;
}
