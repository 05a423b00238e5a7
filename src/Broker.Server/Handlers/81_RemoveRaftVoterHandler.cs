using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Handlers.Dispatch;
using Broker.Server.Services;

namespace Broker.Server.Handlers;

/// <summary>RemoveRaftVoter, version 0. The broker need not be running. The request has no timeout field.</summary>
internal sealed class RemoveRaftVoterHandler(ClusterService admin)
    : MessageHandler<RemoveRaftVoterRequest, RemoveRaftVoterResponse>(ApiKey.RemoveRaftVoter)
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(20);

    protected override async ValueTask<bool> AnswerAsync(
        Exchange<RemoveRaftVoterRequest, RemoveRaftVoterResponse> exchange, RequestContext context)
    {
        (RemoveRaftVoterRequest request, RemoveRaftVoterResponse response) = (exchange.Request, exchange.Response);
        (response.ErrorCode, response.ErrorMessage) = await admin.RemoveVoterAsync(
            context.Call with { Timeout = Limit }, request.ClusterId, request.VoterId, request.VoterDirectoryId);
        return true;
    }
}
