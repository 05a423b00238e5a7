using Broker.Metadata;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Server.Controller;
using Broker.Server.Security;

namespace Broker.Server.Services;

/// <summary>Starts, cancels and lists replica reassignments, on any broker. Thread-safe.</summary>
internal sealed class ReassignmentService(
    IClusterView cluster, IController controller, Authorizer authorizer, AuditLog audit)
{
    /// <returns>An error of the whole call, or one result per target once the targets are committed.</returns>
    public async Task<(ChangeResult Error, ChangeResult[] Results)> AlterAsync(
        CallContext call, IReadOnlyList<ReassignmentWish> targets, bool allowFactorChange)
    {
        if (authorizer.Denial(call, AclOperation.Alter, Resource.Cluster) is { } denial)
            return (denial, []);
        if (!allowFactorChange && !await cluster.BarrierAsync(call.Timeout, call.Cancellation))
            return (ChangeResult.NoLeader, []);

        HashSet<(string, int)> twice = DuplicateNames.In(targets.Select(each => (each.Topic, each.Partition)));
        ChangeResult[] results = await ChangeResult.OfBatchAsync(
            targets, Validate, valid => controller.ReassignAsync(valid, call.Timeout, AuditLog.Uncancelled));
        foreach ((ReassignmentWish target, ChangeResult result) in targets.Zip(results))
        {
            string change = target.Pin == PinChange.Unpin ? "unpin"
                : target.Replicas is { } replicas ? $"replicas={string.Join(',', replicas)}" : "cancel";
            audit.Changed(
                call, "Reassign", Resource.Topic(target.Topic), result.Code, $"partition={target.Partition} {change}");
        }

        return (default, results);

        ChangeResult? Validate(ReassignmentWish target)
        {
            if (twice.Contains((target.Topic, target.Partition)))
                return (ErrorCode.InvalidRequest, $"{target.Topic}/{target.Partition} is named twice in the request.");
            if (!Enum.IsDefined(target.Pin))
                return (ErrorCode.InvalidRequest, $"Unknown pin operation {target.Pin}; use 0, 1 or 2.");

            return !allowFactorChange && FactorChange(target) is { } change
                ? (ErrorCode.InvalidReplicationFactor, change)
                : null;
        }
    }

    /// <summary>The visible partitions that are being reassigned. Linearizable.</summary>
    /// <param name="wanted">Null for all.</param>
    public async Task<(ChangeResult Error, List<(TopicImage, int[])> Moving)> ListAsync(
        CallContext call, IEnumerable<(string Topic, IEnumerable<int> Partitions)>? wanted)
    {
        if (authorizer.Denial(call, AclOperation.Describe, Resource.Cluster) is { } denial)
            return (denial, []);
        if (!await cluster.BarrierAsync(call.Timeout, call.Cancellation))
            return (ChangeResult.NoLeader, []);

        ClusterImage image = cluster.Image;
        List<(TopicImage, int[])> moving = [];
        wanted ??= image.Topics.Values.Select(topic => (topic.Name, Enumerable.Range(0, topic.Partitions.Count)));
        foreach ((string name, IEnumerable<int> partitions) in wanted)
        {
            if (image.FindTopic(name) is not { } topic || !authorizer.CanSeeTopic(call, name))
                continue;

            int[] found = [.. partitions.Where(i => topic.Partitions.ElementAtOrDefault(i)?.Reassignment is not null)];
            if (found.Length > 0)
                moving.Add((topic, found));
        }

        return (default, moving);
    }

    /// <summary>Describes how the target changes the replication factor; null if it does not.</summary>
    private string? FactorChange(ReassignmentWish target)
    {
        if (target.Replicas is not { } replicas || cluster.Image.FindTopic(target.Topic) is not { } topic
            || (uint)target.Partition >= (uint)topic.Partitions.Count)
        {
            return null;
        }

        PartitionImage partition = topic.Partitions[target.Partition];
        int factor = partition.Replicas.Except(partition.Removing).Count();
        return factor == replicas.Length
            ? null
            : $"The replication factor would change from {factor} to {replicas.Length}, which the request disallows.";
    }
}
