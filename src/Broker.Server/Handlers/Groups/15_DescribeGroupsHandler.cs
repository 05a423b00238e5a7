using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Groups.Classic;
using Broker.Server.Handlers.Dispatch;
using Broker.Server.Security;
using Broker.Server.Services;
using Answers = Broker.Server.Handlers.Dispatch.Exchange<
    Broker.Protocol.Messages.DescribeGroupsRequest, Broker.Protocol.Messages.DescribeGroupsResponse>;

namespace Broker.Server.Handlers.Groups;

/// <summary>
/// DescribeGroups, versions 0 to 6. An unknown group is shown as Dead, without an error. A consumer protocol group is
/// shown as a classic one, so that older tools can see it. From version 6 on, both get GROUP_ID_NOT_FOUND (KIP-1043).
/// </summary>
internal sealed class DescribeGroupsHandler(GroupService groups, Authorizer authorizer)
    : MessageHandler<DescribeGroupsRequest, DescribeGroupsResponse>(ApiKey.DescribeGroups)
{
    private const short FirstWithNotFound = 6;

    protected override ValueTask<bool> AnswerAsync(Answers exchange, RequestContext context)
    {
        foreach (string id in exchange.Request.Groups.Distinct())
        {
            DescribeGroupsResponse.DescribedGroup entry = exchange.Response.Groups.Add();
            entry.GroupId = id;
            GroupDetails found = groups.Describe(context.Call, id);
            entry.ErrorCode = found.Error;
            if (entry.ErrorCode != ErrorCode.None)
                continue;

            if (context.Version >= FirstWithNotFound
                && (found.Consumer is not null || found.ClassicState == GroupState.Dead))
            {
                (entry.ErrorCode, entry.GroupState) = (ErrorCode.GroupIdNotFound, nameof(GroupState.Dead));
                entry.ErrorMessage = $"Group {id} {(found.Consumer is null ? "not found" : "is not a classic group")}.";
                continue;
            }

            GroupMetadata? group = found.Consumer is { } consumer ? groups.ClassicForm(consumer) : found.Classic;
            entry.GroupState = found.Consumer?.State.ToString() ?? found.ClassicState.ToString();
            (entry.ProtocolType, entry.ProtocolData) = (group?.ProtocolType ?? "", group?.ProtocolName ?? "");
            if (exchange.Request.IncludeAuthorizedOperations)
                entry.AuthorizedOperations = authorizer.OperationsOn(context.Call, Resource.Group(id));
            foreach (MemberMetadata member in group?.Members ?? [])
                Fill(entry.Members.Add(), member);
        }

        return ValueTask.FromResult(true);
    }

    private static void Fill(DescribeGroupsResponse.DescribedGroupMember entry, MemberMetadata member)
    {
        (entry.MemberId, entry.GroupInstanceId) = (member.MemberId, member.InstanceId);
        (entry.ClientId, entry.ClientHost) = (member.ClientId, member.ClientHost);
        (entry.MemberMetadata, entry.MemberAssignment) = (member.Subscription, member.Assignment);
    }
}
