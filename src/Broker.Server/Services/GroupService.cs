using Broker.Model;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Server.Configuration.Live;
using Broker.Server.Controller;
using Broker.Server.Groups;
using Broker.Server.Groups.Classic;
using Broker.Server.Groups.Consumer;
using Broker.Server.Groups.Streams;
using Broker.Server.Queues.Services;
using Broker.Server.Security;

namespace Broker.Server.Services;

/// <summary>Lists, describes and deletes the groups that this broker coordinates. Thread-safe.</summary>
internal sealed class GroupService(
    IClusterView cluster,
    GroupCoordinators groups,
    ShareOffsetService shares,
    LiveOptions options,
    Authorizer authorizer,
    AuditLog audit)
{
    private readonly GroupFinder _finder = new(groups, authorizer);

    private ConsumerGroupOptions Options => options.At(cluster.Image).Groups.Consumers;

    /// <summary>The groups that the caller may describe; all of them with Describe on the cluster.</summary>
    public (ErrorCode Error, List<ListedGroup> Groups) List(CallContext call, bool onlyShares = false)
    {
        bool seesAll = authorizer.Allows(call, AclOperation.Describe, Resource.Cluster);
        (ErrorCode Error, List<ListedGroup> Groups) result = (ErrorCode.None, []);
        foreach (GroupCoordinator coordinator in groups.All())
        {
            (ErrorCode error, IReadOnlyList<ListedGroup>? found) =
                coordinator.Look(known => onlyShares ? known.ListShares() : known.List());
            if (error is not (ErrorCode.None or ErrorCode.NotCoordinator))
                result.Error = error;
            result.Groups.AddRange((found ?? []).Where(
                group => seesAll || authorizer.Allows(call, AclOperation.Describe, Resource.Group(group.Id))));
        }

        return result;
    }

    /// <summary>A consumer or streams group also requires Describe on the topics that its members name.</summary>
    public GroupDetails Describe(CallContext call, string group, bool allowEmptyId = true)
    {
        if (_finder.Find(call, AclOperation.Describe, group, out ErrorCode error, allowEmptyId) is not { } coordinator)
            return new GroupDetails(error);

        (error, (ConsumerGroup? consumer, (GroupState state, GroupMetadata? classic))) =
            coordinator.Look(known => (known.DescribeConsumer(group), known.Describe(group)));
        IEnumerable<string> topics = consumer?.Topology?.TopicNames
            ?? consumer?.Members.Values.SelectMany(member => member.Subscription.Topics) ?? [];
        return topics.Any(topic => authorizer.Denies(call, AclOperation.Describe, Resource.Topic(topic)))
            ? new GroupDetails(ErrorCode.TopicAuthorizationFailed)
            : new GroupDetails(error, WithVisibleTopics(call, consumer), state, classic);
    }

    public async Task<ErrorCode> DeleteAsync(CallContext call, string group)
    {
        if (_finder.Find(call, AclOperation.Delete, group, out ErrorCode error, allowEmptyId: true) is { } coordinator)
        {
            error = coordinator.DescribeShare(group).Error == ErrorCode.None
                ? (await shares.DeleteGroupAsync(call, group)).Error
                : await coordinator.DeleteAsync(group);
        }

        audit.Changed(call, "DeleteGroup", Resource.Group(group), error);
        return error;
    }

    public string AssignorOf(ConsumerGroup group) =>
        group.Topology is null ? TargetAssignment.AssignorOf(group, Options.Assignors) : StickyAssignor.Name;

    /// <summary>A consumer protocol group in the terms of the classic protocol.</summary>
    public GroupMetadata ClassicForm(ConsumerGroup group) => new(
        group.Id,
        group.Epoch,
        group.Topology is null ? Subscriptions.ProtocolType : StreamsState.Type,
        group.Members.IsEmpty ? null : AssignorOf(group),
        null,
        [
            .. group.Members.Values.Select(member => new MemberMetadata
            {
                MemberId = member.Id,
                InstanceId = member.Subscription.InstanceId,
                ClientId = member.Subscription.ClientId,
                ClientHost = member.Subscription.ClientHost,
                RebalanceTimeout = member.Subscription.RebalanceTimeout,
                SessionTimeout = Options.SessionTimeout,
                Subscription = default,
                Assignment = Subscriptions.Write(PartitionsOf(group, member), group.Topics),
            }),
        ]);

    private static PartitionSet PartitionsOf(ConsumerGroup group, ConsumerMember member) => group.Layout is { } layout
        ? PartitionSet.Of(layout.InputsOf(member.Current.Assigned.Where(TaskIds.IsActive))
            .Select(input => new PartitionId(group.Topics[input.Topic].Id, input.Partition)))
        : member.Current.Assigned;

    // Patterns match all topics. Denying the request for a hidden match would reveal that such a topic exists.
    private ConsumerGroup? WithVisibleTopics(CallContext call, ConsumerGroup? group)
    {
        if (group is not { Topology: null } || !authorizer.IsEnabled)
            return group;
        foreach (ConsumerMember member in group.Members.Values)
        {
            CurrentAssignment holding = member.Current with
            {
                Assigned = member.Current.Assigned.Where(IsVisible),
                Revoking = member.Current.Revoking.Where(IsVisible),
            };
            group = group.With(member with { Target = member.Target.Where(IsVisible), Current = holding });
        }

        IEnumerable<string> hidden = group.Topics.Keys.Where(topic => !authorizer.CanSeeTopic(call, topic));
        return group with { Topics = group.Topics.RemoveRange(hidden) };

        bool IsVisible(PartitionId id) =>
            cluster.Image.FindTopic(id.Topic) is { } topic && authorizer.CanSeeTopic(call, topic.Name);
    }
}

/// <param name="Consumer">Set if the group uses the consumer protocol; the classic fields then do not apply.</param>
internal sealed record GroupDetails(
    ErrorCode Error,
    ConsumerGroup? Consumer = null,
    GroupState ClassicState = GroupState.Dead,
    GroupMetadata? Classic = null);
