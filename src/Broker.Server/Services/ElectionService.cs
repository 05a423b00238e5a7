using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Server.Controller;
using Broker.Server.Elections;
using Broker.Server.Security;

namespace Broker.Server.Services;

/// <summary>Runs leader elections on request, on any broker. Thread-safe.</summary>
internal sealed class ElectionService(IClusterView cluster, IElections elections, Authorizer authorizer, AuditLog audit)
{
    public const sbyte Preferred = 0;
    public const sbyte Unclean = 1;
    private const string OnlyPreferred =
        "Unclean leader election is not supported: a replica that lacks acknowledged records cannot become leader.";

    /// <param name="wanted">Null for all; the result then omits hidden topics and unneeded elections.</param>
    public async Task<(ErrorCode Error, List<(TopicPartition, (ErrorCode, string?))> Results)> ElectAsync(
        CallContext call, IReadOnlyList<TopicPartition>? wanted, sbyte type)
    {
        (ErrorCode Code, string? Message)? rejection = type is Preferred or Unclean
            ? authorizer.Denial(call, AclOperation.Alter, Resource.Cluster)
            : (ErrorCode.InvalidRequest, OnlyPreferred);
        if (rejection is { } error)
            return (error.Code, [.. (wanted ?? []).Select(partition => (partition, error))]);

        bool isCurrent = await cluster.BarrierAsync(call.Timeout, call.Cancellation);
        ClusterImage image = cluster.Image;
        IReadOnlyList<TopicPartition> partitions = wanted ?? [.. image.Topics.Values.SelectMany(
            topic => topic.Partitions.Select((_, index) => new TopicPartition(topic.Name, index)))];
        ImmutableArray<PartitionId> ids = [.. partitions.Select(
            each => new PartitionId(image.FindTopic(each.Topic)?.Id ?? TopicId.Empty, each.Partition))];
        IEnumerable<(ErrorCode Code, string? Message)> results = type == Unclean
            ? await ElectUncleanAsync(call, image, ids, isNamed: wanted is not null, isCurrent)
            : (await elections.ElectPreferredAsync(ids, call.Timeout, AuditLog.Uncancelled))
                .Select(outcome => Of(outcome, isCurrent));
        if (type == Preferred)
            audit.Changed(call, "ElectLeaders", Resource.Cluster, ErrorCode.None, $"partitions={ids.Length}");
        return (ErrorCode.None, [.. partitions.Zip(results)
            .Where(each => wanted is not null || authorizer.CanSeeTopic(call, each.First.Topic))
            .Where(each => wanted is not null || each.Second.Code != ErrorCode.ElectionNotNeeded)]);
    }

    // The only loss that an election can accept is that of a checkpoint, and only for partitions that are named.
    private async Task<IEnumerable<(ErrorCode Code, string? Message)>> ElectUncleanAsync(
        CallContext call, ClusterImage image, ImmutableArray<PartitionId> ids, bool isNamed, bool isCurrent)
    {
        if (!isNamed)
            return ids.Select(id => OfUnclean(image, id, isCurrent));

        ImmutableArray<ElectionOutcome> outcomes =
            await elections.ElectWithoutStateAsync(ids, call.Timeout, AuditLog.Uncancelled);
        int count = outcomes.Count(outcome => outcome != ElectionOutcome.NotNeeded);
        audit.Changed(call, "ElectLeaders", Resource.Cluster, ErrorCode.None, $"unclean partitions={count}");
        return ids.Zip(outcomes, (id, outcome) => outcome switch
        {
            ElectionOutcome.NotNeeded => OfUnclean(image, id, isCurrent),
            ElectionOutcome.TimedOut => (
                ErrorCode.EligibleLeadersNotAvailable, "No leader was elected: start a majority of the replicas."),
            _ => Of(outcome, isCurrent),
        });
    }

    // Nothing is elected: a partition either has a leader or has no replica that may become one.
    private (ErrorCode Code, string? Message) OfUnclean(ClusterImage image, PartitionId id, bool isCurrent)
    {
        if (image.FindPartition(id) is null)
            return Of(ElectionOutcome.UnknownPartition, isCurrent);

        return cluster.LeaderOf(image.FindTopic(id.Topic)!, id.Index).Leader == BrokerId.None
            ? (ErrorCode.EligibleLeadersNotAvailable, OnlyPreferred)
            : (ErrorCode.ElectionNotNeeded, "The partition has a leader.");
    }

    private static (ErrorCode Code, string? Message) Of(ElectionOutcome outcome, bool isCurrent) => outcome switch
    {
        // This broker may not know a recently created partition yet.
        ElectionOutcome.UnknownPartition when !isCurrent => (
            ErrorCode.RequestTimedOut, "Cannot reach the metadata quorum to look up the partition."),
        ElectionOutcome.Elected => (ErrorCode.None, null),
        ElectionOutcome.NotNeeded => (ErrorCode.ElectionNotNeeded, "The preferred replica is already the leader."),
        ElectionOutcome.PreferredNotAvailable => (
            ErrorCode.PreferredLeaderNotAvailable,
            "The preferred replica is down, lagging, corrupt or out of disk space."),
        ElectionOutcome.NotLeader => (ErrorCode.NotLeaderOrFollower, "The leader changed during the request; retry."),
        ElectionOutcome.TimedOut => (ErrorCode.RequestTimedOut, "Timed out waiting for the election."),
        _ => (ErrorCode.UnknownTopicOrPartition, ErrorText.MessageFor(ErrorCode.UnknownTopicOrPartition)),
    };
}
