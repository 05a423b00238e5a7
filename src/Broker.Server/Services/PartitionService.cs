using Broker.Metadata;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Replication;
using Broker.Server.Controller;
using Broker.Server.Partitions;
using Broker.Server.Partitions.Producers;
using Broker.Server.Partitions.Transactions;
using Broker.Server.Security;

namespace Broker.Server.Services;

/// <summary>Inspects and administers this broker's replicas. Thread-safe.</summary>
internal sealed class PartitionService(
    IClusterView cluster, PartitionFinder finder, ProtectionGuard protection, Authorizer authorizer, AuditLog audit,
    TimeProvider time)
{
    /// <param name="timestamp">Unix milliseconds, or a negative constant of the ListOffsets API.</param>
    public async ValueTask<(ErrorCode Error, OffsetOutcome Outcome)> ListOffsetAsync(
        CallContext call, TopicPartition wanted, long timestamp, Term leaderEpoch, bool readCommitted)
    {
        ErrorCode error = finder.Find(call, AclOperation.Describe, wanted, out IPartition? partition);
        if (partition is null)
            return (error, default);

        OffsetOutcome outcome = await partition.LookUpAsync(timestamp, leaderEpoch, readCommitted);
        return outcome.Fault == PartitionFault.LeaderNotReady
            ? (ErrorCode.OffsetNotAvailable, outcome)
            : (FaultCode.OfRead(outcome.Fault), outcome);
    }

    public async ValueTask<(ErrorCode Error, EpochEnd End)> EndOfEpochAsync(
        CallContext call, TopicPartition wanted, Term epoch, Term leaderEpoch)
    {
        ErrorCode error = finder.Find(call, AclOperation.Describe, wanted, out IPartition? partition);
        if (partition is null)
            return (error, default);

        EpochEndOutcome outcome = await partition.EndOfEpochAsync(epoch, leaderEpoch);
        return (FaultCode.OfRead(outcome.Fault), outcome.End);
    }

    /// <param name="before">Null for the high watermark.</param>
    public async Task<(ErrorCode Error, Offset LogStart)> DeleteRecordsAsync(
        CallContext call, TopicPartition wanted, Offset? before, bool overridesProtection)
    {
        ErrorCode error = finder.Find(call, AclOperation.Delete, wanted, out IPartition? partition);
        if (error != ErrorCode.TopicAuthorizationFailed && InternalTopics.IsInternal(wanted.Topic))
            return (ErrorCode.InvalidTopicException, default);
        if (partition is null)
            return (error, default);

        // The broker itself deletes only dead letters that a redrive has copied.
        Refusal? refusal =
            call.IsAuthorized ? null : await protection.FindAsync(call, wanted.Topic, Removal.DeleteRecords);
        if (refusal is not null && !(overridesProtection && protection.MayOverride(call, wanted.Topic)))
            return (RefusalCode.Of(protection.Deny(call, "DeleteRecords", wanted.Topic, refusal).Reason), default);

        DeleteOutcome outcome = await partition.DeleteRecordsAsync(before, call.Timeout, AuditLog.Uncancelled);
        error = FaultCode.OfDelete(outcome.Fault);
        string detail = $"partition={wanted.Partition} before={before?.ToString() ?? "end"}"
            + (refusal is null ? "" : " protection=overridden");
        audit.Changed(call, "DeleteRecords", Resource.Topic(wanted.Topic), error, detail);
        return (error, outcome.LogStart);
    }

    public async ValueTask<(ErrorCode Error, ProducersOutcome Outcome)> DescribeProducersAsync(
        CallContext call, TopicPartition wanted)
    {
        ErrorCode error = finder.Find(call, AclOperation.Read, wanted, out IPartition? partition);
        if (partition is null)
            return (TopicNames.Check(wanted.Topic) is null ? error : ErrorCode.InvalidTopicException, default);

        ProducersOutcome outcome = await partition.ProducersAsync();
        return (FaultCode.OfRead(outcome.Fault), outcome);
    }

    /// <summary>Aborts a hanging transaction on one partition (KIP-664).</summary>
    public async Task<ErrorCode> AbortAsync(
        CallContext call, TopicPartition wanted, ProducerId producer, short epoch, int coordinatorEpoch)
    {
        if (!authorizer.Allows(call, AclOperation.ClusterAction, Resource.Cluster)
            && authorizer.Denies(call, AclOperation.Alter, Resource.Cluster))
        {
            return ErrorCode.ClusterAuthorizationFailed;
        }

        ErrorCode error = finder.Find(cluster.Image.FindTopic(wanted.Topic), wanted.Partition, out IPartition? found);
        if (error != ErrorCode.None)
            return error;
        if (found is not Partition { IsAttached: true } partition)
            return ErrorCode.NotLeaderOrFollower;

        Task<ErrorCode> abort =
            new ForcedAbort(partition, producer, epoch, coordinatorEpoch).ProposeAsync(time.GetUtcNow());
        bool isDone = await abort.WithinAsync(call.Timeout, time, AuditLog.Uncancelled);
        error = isDone ? await abort : ErrorCode.RequestTimedOut;
        string detail = $"partition={wanted.Partition} producer={producer}";
        audit.Changed(call, "AbortTransaction", Resource.Topic(wanted.Topic), error, detail);
        return error;
    }

    /// <summary>The partition's Raft group as this broker sees it. The view is null without a local replica.</summary>
    public async ValueTask<(ErrorCode Error, LeaderView Leader, GroupView? View)> DescribeQuorumAsync(
        CallContext call, TopicPartition wanted)
    {
        if (authorizer.Denies(call, AclOperation.Describe, Resource.Cluster))
            return (ErrorCode.ClusterAuthorizationFailed, default, null);

        ErrorCode error = finder.FindTopic(call, AclOperation.Describe, wanted.Topic, out TopicImage? topic);
        if (topic is null)
            return (error, default, null);
        if (finder.Find(topic, wanted.Partition, out IPartition? partition) == ErrorCode.UnknownTopicOrPartition)
            return (ErrorCode.UnknownTopicOrPartition, default, null);

        GroupView? view = partition is null ? null : await partition.ViewAsync(call.Cancellation);
        return view is null
            ? (ErrorCode.None, cluster.LeaderOf(topic, wanted.Partition), null)
            : (ErrorCode.None, new LeaderView(view.Status.Leader, view.Status.Term), view);
    }
}
