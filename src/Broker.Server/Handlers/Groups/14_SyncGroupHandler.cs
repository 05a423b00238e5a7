using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Groups.Classic;
using Broker.Server.Handlers.Dispatch;
using Broker.Server.Services;
using Answers = Broker.Server.Handlers.Dispatch.Exchange<
    Broker.Protocol.Messages.SyncGroupRequest, Broker.Protocol.Messages.SyncGroupResponse>;

namespace Broker.Server.Handlers.Groups;

/// <summary>SyncGroup, versions 0 to 5. Responds when the leader's assignment is committed.</summary>
internal sealed class SyncGroupHandler(MembershipService members)
    : MessageHandler<SyncGroupRequest, SyncGroupResponse>(ApiKey.SyncGroup)
{
    protected override void TakeBytes(SyncGroupRequest request)
    {
        foreach (SyncGroupRequest.SyncGroupRequestAssignment assignment in request.Assignments)
            assignment.Assignment = assignment.Assignment.ToArray();
    }

    protected override async ValueTask<bool> AnswerAsync(Answers exchange, RequestContext context)
    {
        (SyncGroupRequest request, SyncGroupResponse response) = (exchange.Request, exchange.Response);
        SyncAnswer answer = await members.SyncAsync(context.Call, request.GroupId, AskOf(request));

        // A loading coordinator has lost the rebalance in progress, so the member must rejoin instead of retrying.
        response.ErrorCode = answer.Error == ErrorCode.CoordinatorLoadInProgress
            ? ErrorCode.RebalanceInProgress
            : answer.Error;
        (response.ProtocolType, response.ProtocolName) = (answer.ProtocolType, answer.ProtocolName);
        response.Assignment = answer.Assignment;
        return true;
    }

    private static SyncAsk AskOf(SyncGroupRequest request) => new()
    {
        Claim = new MemberClaim(request.MemberId, request.GroupInstanceId, request.GenerationId),
        ProtocolType = request.ProtocolType,
        ProtocolName = request.ProtocolName,
        Assignments = [.. request.Assignments.Select(each => new MemberAssignment(each.MemberId, each.Assignment))],
    };
}
