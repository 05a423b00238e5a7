using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Handlers.Dispatch;
using Broker.Server.Services;

namespace Broker.Server.Handlers;

/// <summary>
/// AddRaftVoter, versions 0 and 1. The broker must be running and following the metadata log. Its registration has its
/// address, so the request's listeners are ignored. The response always waits for the commit.
/// </summary>
internal sealed class AddRaftVoterHandler(ClusterService admin)
    : MessageHandler<AddRaftVoterRequest, AddRaftVoterResponse>(ApiKey.AddRaftVoter)
{
    protected override async ValueTask<bool> AnswerAsync(
        Exchange<AddRaftVoterRequest, AddRaftVoterResponse> exchange, RequestContext context)
    {
        (AddRaftVoterRequest request, AddRaftVoterResponse response) = (exchange.Request, exchange.Response);
        (response.ErrorCode, response.ErrorMessage) = await admin.AddVoterAsync(
            context.CallWithin(request.TimeoutMs), request.ClusterId, request.VoterId, request.VoterDirectoryId);
        return true;
    }
}
