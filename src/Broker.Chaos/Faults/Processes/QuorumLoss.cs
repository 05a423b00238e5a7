using System.Diagnostics;
using Broker.Chaos.Clients;
using Broker.Chaos.Clusters;
using Broker.Chaos.Workloads.Liveness;
using Broker.Client;
using Broker.Model;
using UnreachableException = Broker.Client.UnreachableException;

namespace Broker.Chaos.Faults.Processes;

/// <summary>
/// The recovery limit is suspended without the metadata quorum, so this fault itself checks the partitions of the
/// probes' topic that keep a majority.
/// </summary>
internal sealed class QuorumLoss : Fault
{
    private Node[] _killed = [];

    public override string Name => "quorum-loss";

    public override string Description => "two of the three metadata voters are killed, and the other brokers restart";

    public override IReadOnlyList<Aim> Aims { get; } = [Aim.All];

    public override bool IsAlone => true;

    public override bool FollowsSites => true;

    public override async Task<string> BeginAsync(Rig rig, IReadOnlyList<Node> victims, Random dice)
    {
        Node[] voters = [.. rig.Cluster.Nodes.Take(BrokerSettings.Voters)];
        dice.Shuffle(voters);
        (_killed, Stall) = (voters[..((voters.Length / 2) + 1)], null);
        Node[] left = [.. victims.Except(_killed)];
        TopicPartition[] available = await FindAvailableAsync(rig, [.. left.Select(node => node.Id)]);
        await Task.WhenAll(_killed.Select(node => node.KillAsync()));
        foreach (Node node in left)
        {
            await (dice.Next(2) == 0 ? node.KillAsync() : node.StopAsync());
            await node.StartAsync();
            Stall ??= await WriteAsync(rig, available, node);
        }

        return $"killed {string.Join(", ", _killed.Select(node => node.Id))}; checked "
            + $"{CountText.Of(available.Length, "partition")}";
    }

    public override Task EndAsync(Rig rig) => Task.WhenAll(_killed.Select(node => node.StartAsync()));

    private static async Task<TopicPartition[]> FindAvailableAsync(Rig rig, int[] left)
    {
        await using BrokerClient client = BrokerClient.Create(rig.Cluster.Connection);
        return
        [
            .. from topic in await client.Admin.ListTopicsAsync()
               where topic.Name == ProbeOperations.Topic
               from partition in topic.Partitions
               let running = partition.Replicas.Count(replica => left.Contains(replica.Value))
               where 2 * running > partition.Replicas.Count && running >= rig.MinInSync
               select new TopicPartition(topic.Name, partition.Index),
        ];
    }

    /// <summary>Returns null once a new idempotent producer has written to every partition.</summary>
    private static async Task<string?> WriteAsync(Rig rig, TopicPartition[] partitions, Node restarted)
    {
        ClientOptions connection = rig.Cluster.Connection with { ClientId = Probes.Prefix };
        string? error = null;
        for (long began = Stopwatch.GetTimestamp(); Stopwatch.GetElapsedTime(began) < rig.RecoveryLimit;)
        {
            using CancellationTokenSource timeout = new(Probes.AttemptTimeout);
            await using BrokerClient client = BrokerClient.Create(connection);
            await using Producer producer = client.CreateProducer(new() { DeliveryTimeout = Probes.AttemptTimeout });
            try
            {
                await Task.WhenAll(partitions.Select(each => producer.SendAsync(
                    new() { Topic = each.Topic, Partition = each.Partition, Value = RecordValue.Write(0) },
                    timeout.Token)));
                return null;
            }
            catch (Exception failure)
                when (failure is RequestException or UnreachableException or IOException or OperationCanceledException)
            {
                error = "without the metadata quorum, a new producer could not write for "
                    + $"{rig.RecoveryLimit?.TotalSeconds} s after broker {restarted.Id} restarted: {failure.Message}";
            }

            await Task.Delay(Probes.AttemptTimeout / 60);
        }

        return error;
    }
}
