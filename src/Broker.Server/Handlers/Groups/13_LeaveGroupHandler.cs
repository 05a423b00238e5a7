using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Groups.Classic;
using Broker.Server.Handlers.Dispatch;
using Broker.Server.Security;
using Broker.Server.Services;
using Answers = Broker.Server.Handlers.Dispatch.Exchange<
    Broker.Protocol.Messages.LeaveGroupRequest, Broker.Protocol.Messages.LeaveGroupResponse>;

namespace Broker.Server.Handlers.Groups;

/// <summary>LeaveGroup, versions 0 to 5. From 3 on, it takes several members and returns a result for each.</summary>
internal sealed class LeaveGroupHandler(MembershipService members, AuditLog audit)
    : MessageHandler<LeaveGroupRequest, LeaveGroupResponse>(ApiKey.LeaveGroup)
{
    protected override async ValueTask<bool> AnswerAsync(Answers exchange, RequestContext context)
    {
        (LeaveGroupRequest request, LeaveGroupResponse response) = (exchange.Request, exchange.Response);
        IReadOnlyList<LeavingMember> leaving = context.Version < 3
            ? [new LeavingMember(request.MemberId, null)]
            : [.. request.Members.Select(member => new LeavingMember(member.MemberId, member.GroupInstanceId))];
        (response.ErrorCode, IReadOnlyList<ErrorCode> outcomes) =
            await members.LeaveAsync(context.Call, request.GroupId, leaving);
        if (context.Version < 3)
        {
            if (response.ErrorCode == ErrorCode.None)
                response.ErrorCode = outcomes[0];
            return true;
        }

        for (int i = 0; i < outcomes.Count; i++)
        {
            LeaveGroupResponse.MemberResponse entry = response.Members.Add();
            (entry.MemberId, entry.GroupInstanceId) = (leaving[i].MemberId, leaving[i].InstanceId);
            entry.ErrorCode = outcomes[i];
            if (IsRemoval(request, request.Members[i]))
            {
                string detail = $"member={entry.MemberId} instance={entry.GroupInstanceId}";
                audit.Changed(context.Call, "RemoveMember", Resource.Group(request.GroupId), outcomes[i], detail);
            }
        }

        return true;
    }

    // A consumer that leaves names only itself, by its member id. The reason is the default of Java's admin client.
    private static bool IsRemoval(LeaveGroupRequest request, LeaveGroupRequest.MemberIdentity member) =>
        request.Members.Count > 1 || member.MemberId.Length == 0 || member.Reason == "member was removed by an admin";
}
