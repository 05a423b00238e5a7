using Broker.Metadata;
using Broker.Model.Acls;

namespace Broker.Workflows.Setup.Kinds;

/// <summary>Starts the reassignments that give topics their declared replication factor.</summary>
internal static class ReplicationChanges
{
    public static async Task RunAsync(ClusterState cluster, Change[] changes, bool validateOnly)
    {
        await cluster.RequireAsync(AclOperation.Alter, changes);
        foreach (Change change in changes.Where(each => each.Error is null))
        {
            // A dry run's refusal is ignored, because an earlier step may lower min.insync.replicas.
            await change.TryAsync(() => cluster.Client.Balancer
                .SetReplicationFactorAsync(change.Name, FactorOf(change), validateOnly, cluster.Token));
        }

        Change[] awaited = [.. changes.Where(c => c.Error is null && c.Differs(TopicConfigTable.MinInSyncReplicas))];
        if (validateOnly || awaited.Length == 0)
            return;
        cluster.Progress($"waiting for reassignments, because {TopicConfigTable.MinInSyncReplicas} changes too");
        foreach (Change change in awaited)
        {
            await change.TryAsync(async () => change.Error = await ReassignmentWait.ForFactorAsync(
                cluster.Client, change.Name, FactorOf(change), cluster.Progress, cluster.Token));
        }
    }

    private static int FactorOf(Change change) => (int)change.Wanted!.Number(TopicKind.ReplicationFactor)!;
}
