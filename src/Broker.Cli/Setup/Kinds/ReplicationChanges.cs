using Broker.Metadata;
using Broker.Model.Acls;

namespace Broker.Cli.Setup.Kinds;

/// <summary>Starts the reassignments that give topics their declared replication factor.</summary>
internal static class ReplicationChanges
{
    public static async Task RunAsync(ClusterState cluster, Change[] changes, bool validateOnly)
    {
        await cluster.RequireAsync(AclOperation.Alter, changes);
        foreach (Change change in changes.Where(each => each.Error is null))
        {
            // A dry run's refusal is ignored, because an earlier step may lower min.insync.replicas.
            int factor = (int)change.Wanted!.Number(TopicKind.ReplicationFactor)!;
            await change.TryAsync(() =>
                cluster.Client.Balancer.SetReplicationFactorAsync(change.Name, factor, validateOnly, cluster.Token));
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
}
