using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Groups.Classic;
using Broker.Server.Handlers.Dispatch;
using Broker.Server.Services;
using Answers = Broker.Server.Handlers.Dispatch.Exchange<
    Broker.Protocol.Messages.JoinGroupRequest, Broker.Protocol.Messages.JoinGroupResponse>;

namespace Broker.Server.Handlers.Groups;

/// <summary>
/// JoinGroup, versions 0 to 9. Responds when the next generation begins. From version 4 on, a new member first gets its
/// id and joins again (KIP-394). From version 9 on, the leader can be asked to skip the assignment (KIP-814).
/// </summary>
internal sealed class JoinGroupHandler(MembershipService members)
    : MessageHandler<JoinGroupRequest, JoinGroupResponse>(ApiKey.JoinGroup)
{
    protected override void TakeBytes(JoinGroupRequest request)
    {
        foreach (JoinGroupRequest.JoinGroupRequestProtocol protocol in request.Protocols)
            protocol.Metadata = protocol.Metadata.ToArray();
    }

    protected override async ValueTask<bool> AnswerAsync(Answers exchange, RequestContext context)
    {
        JoinGroupRequest request = exchange.Request;
        JoinAnswer answer = await members.JoinAsync(context.Call, request.GroupId, AskOf(request, context));
        Fill(exchange.Response, answer, context.Version);
        return true;
    }

    private static JoinAsk AskOf(JoinGroupRequest request, in RequestContext context)
    {
        var session = TimeSpan.FromMilliseconds(request.SessionTimeoutMs);
        return new JoinAsk
        {
            MemberId = request.MemberId,
            InstanceId = request.GroupInstanceId,
            ClientId = context.Header.ClientId ?? "",
            ClientHost = MembershipService.HostOf(context.Call),
            SessionTimeout = session,
            RebalanceTimeout =
                context.Version == 0 ? session : TimeSpan.FromMilliseconds(request.RebalanceTimeoutMs),
            ProtocolType = request.ProtocolType,
            Protocols = [.. request.Protocols.Select(each => new MemberProtocol(each.Name, each.Metadata))],
            RequiresKnownMember = context.Version >= 4,
            CanSkipAssignment = context.Version >= 9,
            Reason = request.Reason is { Length: > 0 } reason ? reason : null,
        };
    }

    private static void Fill(JoinGroupResponse response, JoinAnswer answer, short version)
    {
        (response.ErrorCode, response.GenerationId) = (answer.Error, answer.Generation);
        response.ProtocolType = answer.ProtocolType;
        response.ProtocolName = answer.ProtocolName ?? (version >= 7 ? null : "");
        (response.Leader, response.MemberId) = (answer.LeaderId, answer.MemberId);
        response.SkipAssignment = answer.SkipAssignment;
        foreach (JoinedMember member in answer.Members)
        {
            JoinGroupResponse.JoinGroupResponseMember entry = response.Members.Add();
            (entry.MemberId, entry.GroupInstanceId) = (member.MemberId, member.InstanceId);
            entry.Metadata = member.Metadata;
        }
    }
}
