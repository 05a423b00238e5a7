using Broker.Metadata;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Server.Controller;
using Broker.Server.Groups.Share;
using Broker.Server.Security;
using Broker.Server.Services;

namespace Broker.Server.Queues.Services;

/// <summary>Describes, resets and deletes a share group's delivery state, on its coordinator. Thread-safe.</summary>
internal sealed class ShareOffsetService(
    IClusterView cluster, ShareGroupFinder finder, ShareStates states, Authorizer authorizer, AuditLog audit)
{
    /// <summary>As in Kafka, an unknown group, topic or partition is no error: it has no start offset.</summary>
    /// <param name="wanted">Null for all partitions of the group's topics that the caller may describe.</param>
    public async Task<ShareOffsets> DescribeAsync(CallContext call, string group, IEnumerable<TopicPartition>? wanted)
    {
        ShareResult found = finder.Reject(call, AclOperation.Describe, group) ?? finder.Describe(group);
        if (found.Error is not (ErrorCode.None or ErrorCode.GroupIdNotFound))
            return Outcome(found, []);

        IEnumerable<string> topics =
            cluster.Image.FindQueue(group) is null ? found.Group.Topics : found.Group.Topics.Add(group);
        wanted ??= topics.Where(topic => authorizer.CanSeeTopic(call, topic)).SelectMany(PartitionsOf);
        SharePartitionOffset[] parts = Resolve(call, AclOperation.Describe, wanted);
        await RunAsync(parts, valid => states.DescribeAsync(group, IdsOf(valid), call.Timeout, call.Cancellation));
        return new(ErrorCode.None, null, [.. parts.Select(part =>
            part.State.Error == ErrorCode.UnknownTopicOrPartition ? part with { State = new(ErrorCode.None) } : part)]);
    }

    /// <summary>Restarts an empty group at the given offsets. Creates the group if it does not exist.</summary>
    public async Task<ShareOffsets> AlterAsync(
        CallContext call, string group, IReadOnlyDictionary<TopicPartition, long> offsets)
    {
        if (finder.Reject(call, AclOperation.Read, group) is { } rejection)
            return Outcome(rejection, []);

        await AwaitTopicsAsync(call, offsets.Keys);
        SharePartitionOffset[] parts = [.. Resolve(call, AclOperation.Read, offsets.Keys).Select(part =>
            part.IsOk && OffsetOf(part) < 0
                ? part with { State = new(ErrorCode.InvalidRequest), Message = "The start offset is negative." }
                : part)];
        if (AllFailed(parts))
            return new(ErrorCode.None, null, parts);

        ShareResult result = await finder.CallAsync(group, coordinator => coordinator.WhileEmptyAsync(
            group,
            share => share.Using(parts.Where(part => part.IsOk).Select(part => part.Topic)),
            async share =>
            {
                await RunAsync(parts, valid => states.RunAsync(
                    call, group, [.. valid.Select(part => (part.Id, new StateOperation.Reset(OffsetOf(part))))]));
                if (RefusalIn(parts.Select(part => part.State), share) is { } refusal)
                    return refusal;
                Audit(call, "AlterShareGroupOffsets", group, parts, part => $"{part.Partition}={OffsetOf(part)}");
                return new(share);
            }));
        return Outcome(result, parts);

        long OffsetOf(SharePartitionOffset part) => offsets[new TopicPartition(part.Topic, part.Partition)];
    }

    /// <summary>Deletes an empty group's state in whole topics. Each topic has at least one result.</summary>
    public async Task<ShareOffsets> DeleteAsync(CallContext call, string group, IEnumerable<string> topics)
    {
        if (finder.Reject(call, AclOperation.Delete, group) is { } rejection)
            return Outcome(rejection, []);

        IEnumerable<TopicPartition> wanted =
            topics.Distinct().SelectMany(name => PartitionsOf(name).DefaultIfEmpty(new(name, 0)));
        SharePartitionOffset[] parts = Resolve(call, AclOperation.Read, wanted);
        if (AllFailed(parts))
            return new(ErrorCode.None, null, parts);

        ShareResult result = await WhileEmptyAsync(group, async share =>
        {
            await RunAsync(parts, valid => states.RunAsync(call, group, IdsOf(valid), new StateOperation.Delete()));
            if (RefusalIn(parts.Select(part => part.State), share) is { } refusal)
                return refusal;
            Audit(call, "DeleteShareGroupOffsets", group, parts, part => $"{part.Partition}");
            IEnumerable<string> deleted = parts.GroupBy(part => part.Topic)
                .Where(topic => topic.All(part => part.IsOk)).Select(topic => topic.Key);
            return new(share with { Topics = share.Topics.Except(deleted) });
        });
        return Outcome(result, parts);
    }

    /// <summary>
    /// Deletes an empty group. Its state goes first, so a failed deletion can be repeated. The caller authorizes.
    /// </summary>
    public Task<ShareResult> DeleteGroupAsync(CallContext call, string group) => WhileEmptyAsync(group, async share =>
    {
        // State in a partition that this broker has not heard of yet would outlive the group.
        if (!await cluster.BarrierAsync(call.Timeout, AuditLog.Uncancelled))
            return new(share, ErrorCode.CoordinatorNotAvailable);

        // A queue's group lists its topic only once a Kafka worker has joined, but is protected before that.
        string[] own = cluster.Image.FindQueue(group)?.Protections.Any() == true ? [group] : [];
        PartitionId[] partitions = [.. share.Topics.Union(own).Select(cluster.Image.FindTopic).OfType<TopicImage>()
            .SelectMany(topic => topic.Partitions.Select((_, index) => new PartitionId(topic.Id, index)))];
        ShareStateResult[] results = await states.RunAsync(call, group, partitions, new StateOperation.Delete());

        // An internal or just deleted topic is reported as unknown. It has no state.
        return results.All(result => result.Error is ErrorCode.None or ErrorCode.UnknownTopicOrPartition)
            ? new(new ShareGroup(group))
            : RefusalIn(results, share) ?? new(share, ErrorCode.CoordinatorNotAvailable);
    });

    /// <summary>A protection's refusal is the error of the whole request.</summary>
    private static ShareResult? RefusalIn(IEnumerable<ShareStateResult> results, ShareGroup share) =>
        results.FirstOrDefault(each => each.Refusal is not null) is { Refusal: { } refusal }
            ? new(share, ErrorCode.PolicyViolation, refusal.Message)
            : null;

    private static ShareOffsets Outcome(ShareResult result, SharePartitionOffset[] parts) =>
        new(result.Error, result.Message, result.Error == ErrorCode.None ? parts : []);

    private static bool AllFailed(SharePartitionOffset[] parts) => parts.Length > 0 && !parts.Any(part => part.IsOk);

    private static PartitionId[] IdsOf(SharePartitionOffset[] parts) => [.. parts.Select(part => part.Id)];

    /// <summary>Runs an operation on the parts that have no error yet, and stores its results in them.</summary>
    private static async Task RunAsync(
        SharePartitionOffset[] parts, Func<SharePartitionOffset[], Task<ShareStateResult[]>> operation)
    {
        ShareStateResult[] results = await operation(Array.FindAll(parts, part => part.IsOk));
        for (int i = 0, next = 0; i < parts.Length; i++)
        {
            if (parts[i].IsOk)
                parts[i] = parts[i] with { State = results[next++] };
        }
    }

    private Task<ShareResult> WhileEmptyAsync(string group, Func<ShareGroup, Task<ShareResult>> work) =>
        finder.CallAsync(group, coordinator => coordinator.WhileEmptyAsync(group, share => share, work));

    // The topic may have just been created through another broker.
    private async Task AwaitTopicsAsync(CallContext call, IEnumerable<TopicPartition> wanted)
    {
        if (wanted.Any(one => one.Partition >= PartitionCountOf(one.Topic)))
            await cluster.BarrierAsync(call.Timeout, AuditLog.Uncancelled);
    }

    private int PartitionCountOf(string topic) => cluster.Image.FindTopic(topic)?.Partitions.Count ?? 0;

    private IEnumerable<TopicPartition> PartitionsOf(string topic) =>
        Enumerable.Range(0, PartitionCountOf(topic)).Select(index => new TopicPartition(topic, index));

    private SharePartitionOffset[] Resolve(CallContext call, AclOperation operation, IEnumerable<TopicPartition> wanted)
    {
        return [.. wanted.Distinct().Select(Find)];

        SharePartitionOffset Find(TopicPartition one)
        {
            if (authorizer.Denial(call, operation, Resource.Topic(one.Topic)) is { } denial)
                return new(one.Topic, TopicId.Empty, one.Partition, new(denial.Code)) { Message = denial.Message };

            TopicImage? topic = cluster.Image.FindTopic(one.Topic);
            ErrorCode error = one.Partition >= 0 && one.Partition < topic?.Partitions.Count
                ? ErrorCode.None
                : ErrorCode.UnknownTopicOrPartition;
            return new(one.Topic, topic?.Id ?? TopicId.Empty, one.Partition, new(error));
        }
    }

    private void Audit(
        CallContext call,
        string action,
        string group,
        SharePartitionOffset[] parts,
        Func<SharePartitionOffset, string> describe)
    {
        foreach (var same in parts.GroupBy(part => (part.Topic, part.State.Error)))
        {
            string detail = $"{same.Key.Topic}: {string.Join(", ", same.Select(describe))}";
            audit.Changed(call, action, Resource.Group(group), same.Key.Error, detail);
        }
    }
}
