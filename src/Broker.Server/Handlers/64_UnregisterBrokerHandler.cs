using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Handlers.Dispatch;
using Broker.Server.Services;

namespace Broker.Server.Handlers;

/// <summary>
/// UnregisterBroker, version 0, at any broker. Unlike Kafka it rejects a broker that is running, has replicas or is a
/// metadata voter: Raft groups identify their members by these registrations.
/// </summary>
internal sealed class UnregisterBrokerHandler(ClusterService admin)
    : MessageHandler<UnregisterBrokerRequest, UnregisterBrokerResponse>(ApiKey.UnregisterBroker)
{
    protected override async ValueTask<bool> AnswerAsync(
        Exchange<UnregisterBrokerRequest, UnregisterBrokerResponse> exchange, RequestContext context)
    {
        (exchange.Response.ErrorCode, exchange.Response.ErrorMessage) =
            await admin.UnregisterAsync(context.Call, exchange.Request.BrokerId);
        return true;
    }
}
