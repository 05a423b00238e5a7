using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Model;
using Broker.Raft;
using Broker.Replication;
using Members = Broker.Raft.Configuration;

namespace Broker.Server.Reconciliation;

// The steps of a reassignment, which any leader can resume from the current configuration:
// 1. The target replicas that are not voters yet are added as learners.
// 2. Once they have caught up, a joint change promotes them and removes the old voters. The core completes it itself.
// 3. Once the target configuration is committed, the result is recorded in the metadata.

/// <summary>Computes the next configuration of a reassignment. Pure.</summary>
internal static class MoveStep
{
    public static Members TargetOf(PartitionImage partition) =>
        Members.Of(VoterSet.Of(partition.Target.AsSpan()));

    public static bool IsReached(ReplicaStatus status, PartitionImage partition) =>
        status.IsConfigurationCommitted && TargetOf(partition).Equals(status.Configuration);

    /// <summary>Adds the learners while any is missing, and otherwise returns the target configuration.</summary>
    public static Members Next(Members now, PartitionImage partition)
    {
        ImmutableArray<BrokerId> newcomers = [.. partition.Target.Where(replica => !now.IsVoter(replica))];
        return newcomers.All(now.IsLearner)
            ? TargetOf(partition)
            : Members.Of(now.Voters, newcomers.AsSpan());
    }

    /// <summary>
    /// Whether a live learner is copying data. A dead one does not count, so it blocks no other reassignment.
    /// </summary>
    public static bool IsFilling(Members now, ClusterImage image) =>
        now.Learners.Any(learner => now.IsLearner(learner) && image.IsAlive(learner));
}
