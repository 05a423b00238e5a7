using Broker.Cli.Commands.Topics;
using Broker.Client;
using Broker.Client.Moving;
using Broker.Metadata;
using Broker.Model.Acls;

namespace Broker.Cli.Setup.Kinds;

/// <summary>Starts the reassignments that give topics their declared replication factor.</summary>
internal static class ReplicationChanges
{
    public static async Task RunAsync(ClusterState cluster, Change[] changes, bool validateOnly)
    {
        await cluster.RequireAsync(AclOperation.Alter, changes);
        ClusterLayout? layout = null;
        foreach (Change change in changes.Where(each => each.Error is null))
        {
            await change.TryAsync(async () =>
            {
                layout ??= await ClusterLayout.ReadAsync(cluster.Client, cluster.Token);
                IReadOnlyList<ReplicaMove> moves = PlanMoves(change, layout);
                layout = After(layout, change.Name, moves.ToDictionary(move => move.Partition));
                foreach (ReplicaMove move in validateOnly ? [] : moves)
                    await cluster.Client.Balancer.MoveAsync(move with { AllowsFactorChange = true }, cluster.Token);
            });
        }

        HashSet<string> awaited =
        [
            .. changes.Where(each => each.Error is null && each.Differs(TopicConfigTable.MinInSyncReplicas))
                .Select(each => each.Name),
        ];
        if (validateOnly || awaited.Count == 0)
            return;
        Console.Error.WriteLine($"waiting for reassignments, because {TopicConfigTable.MinInSyncReplicas} changes too");
        while ((await cluster.Client.Admin.ListReassignmentsAsync(cluster.Token)).Any(m => awaited.Contains(m.Topic)))
            await Task.Delay(TimeSpan.FromMilliseconds(500), cluster.Token);
    }

    private static IReadOnlyList<ReplicaMove> PlanMoves(Change change, ClusterLayout layout)
    {
        TopicDescription? topic = layout.Topics.FirstOrDefault(each => each.Name == change.Name);
        return topic is null || layout.Moves.Any(move => move.Topic == change.Name)
            ? throw new UsageException("its replicationFactor cannot change while its replicas are changing; "
                + "wait with `broker cluster reassignments --watch`")
            : ReplicationFactorPlan.Make(topic, (int)change.Wanted!.Number(TopicKind.ReplicationFactor)!, layout);
    }

    // So that the next topic's replicas go to other brokers.
    private static ClusterLayout After(ClusterLayout layout, string name, Dictionary<int, ReplicaMove> moves)
    {
        return layout with { Topics = [.. layout.Topics.Select(topic => topic.Name == name ? Moved(topic) : topic)] };

        TopicDescription Moved(TopicDescription topic) => topic with
        {
            Partitions = [.. topic.Partitions.Select(each =>
                each with { Replicas = moves.GetValueOrDefault(each.Index)?.Replicas ?? each.Replicas })],
        };
    }
}
