using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Groups.Classic;
using Broker.Server.Handlers.Dispatch;
using Broker.Server.Services;
using Answers = Broker.Server.Handlers.Dispatch.Exchange<
    Broker.Protocol.Messages.HeartbeatRequest, Broker.Protocol.Messages.HeartbeatResponse>;

namespace Broker.Server.Handlers.Groups;

/// <summary>
/// Heartbeat, versions 0 to 4. A coordinator that is still loading cannot validate the member yet, and returns no
/// error, because a client could do nothing useful with one.
/// </summary>
internal sealed class HeartbeatHandler(MembershipService members)
    : MessageHandler<HeartbeatRequest, HeartbeatResponse>(ApiKey.Heartbeat)
{
    protected override ValueTask<bool> AnswerAsync(Answers exchange, RequestContext context)
    {
        HeartbeatRequest request = exchange.Request;
        var claim = new MemberClaim(request.MemberId, request.GroupInstanceId, request.GenerationId);
        ErrorCode error = members.Heartbeat(context.Call, request.GroupId, claim);
        exchange.Response.ErrorCode = error == ErrorCode.CoordinatorLoadInProgress ? ErrorCode.None : error;
        return ValueTask.FromResult(true);
    }
}
