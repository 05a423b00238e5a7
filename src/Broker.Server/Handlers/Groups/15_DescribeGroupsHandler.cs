using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Groups;
using Broker.Server.Groups.Classic;
using Broker.Server.Groups.Consumer;
using Broker.Server.Handlers.Dispatch;
using Answers = Broker.Server.Handlers.Dispatch.Exchange<
    Broker.Protocol.Messages.DescribeGroupsRequest, Broker.Protocol.Messages.DescribeGroupsResponse>;

namespace Broker.Server.Handlers.Groups;

/// <summary>
/// DescribeGroups, versions 0 to 6. A group of which nothing is known is shown as dead, without an error; one of the
/// newer protocol as if its members had been given their assignments by one of them, so that tools that know no other
/// way see it too. From version 6 on both are GROUP_ID_NOT_FOUND (KIP-1043).
/// </summary>
internal sealed class DescribeGroupsHandler(HandlerServices services)
    : MessageHandler<DescribeGroupsRequest, DescribeGroupsResponse>(ApiKey.DescribeGroups, services)
{
    private const short FirstWithNotFound = 6;

    protected override ValueTask<bool> AnswerAsync(Answers exchange, RequestContext context)
    {
        foreach (string id in exchange.Request.Groups)
        {
            DescribeGroupsResponse.DescribedGroup entry = exchange.Response.Groups.Add();
            entry.GroupId = id;
            entry.ErrorCode = Services.Groups.Find(id, out GroupCoordinator? coordinator);
            if (coordinator is null)
                continue;

            (entry.ErrorCode, (ConsumerGroup? Newer, (GroupState State, GroupMetadata? Metadata) Classic) found) =
                coordinator.Look(groups => (groups.DescribeConsumer(id), groups.Describe(id)));
            if (entry.ErrorCode != ErrorCode.None)
                continue;

            if (context.Version >= FirstWithNotFound
                && (found.Newer is not null || found.Classic.State == GroupState.Dead))
            {
                (entry.ErrorCode, entry.GroupState) = (ErrorCode.GroupIdNotFound, nameof(GroupState.Dead));
                entry.ErrorMessage = $"Group {id} {(found.Newer is null ? "not found" : "is not a classic group")}.";
                continue;
            }

            GroupMetadata? group = found.Newer is { } newer ? ClassicForm(newer) : found.Classic.Metadata;
            entry.GroupState = found.Newer?.State.ToString() ?? found.Classic.State.ToString();
            (entry.ProtocolType, entry.ProtocolData) = (group?.ProtocolType ?? "", group?.ProtocolName ?? "");
            if (exchange.Request.IncludeAuthorizedOperations)
                entry.AuthorizedOperations = AuthorizedOperations.OfGroup;
            foreach (MemberMetadata member in group?.Members ?? [])
                Fill(entry.Members.Add(), member);
        }

        return ValueTask.FromResult(true);
    }

    private GroupMetadata ClassicForm(ConsumerGroup group) => new(
        group.Id,
        group.Epoch,
        Subscriptions.ProtocolType,
        group.Members.IsEmpty ? null : Sharing.AssignorOf(group, Services.Options.Groups.Consumers.Assignors),
        null,
        [
            .. group.Members.Values.Select(member => new MemberMetadata
            {
                MemberId = member.Id,
                InstanceId = member.Subscription.InstanceId,
                ClientId = member.Subscription.ClientId,
                ClientHost = member.Subscription.ClientHost,
                RebalanceTimeout = member.Subscription.RebalanceTimeout,
                SessionTimeout = Services.Options.Groups.Consumers.SessionTimeout,
                Subscription = default,
                Assignment = Subscriptions.Write(member.Holding.Assigned, group.Topics),
            }),
        ]);

    private static void Fill(DescribeGroupsResponse.DescribedGroupMember entry, MemberMetadata member)
    {
        (entry.MemberId, entry.GroupInstanceId) = (member.MemberId, member.InstanceId);
        (entry.ClientId, entry.ClientHost) = (member.ClientId, member.ClientHost);
        (entry.MemberMetadata, entry.MemberAssignment) = (member.Subscription, member.Assignment);
    }
}
