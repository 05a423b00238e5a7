using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Controller;
using Broker.Server.Handlers.Dispatch;

namespace Broker.Server.Handlers;

/// <summary>
/// UnregisterBroker, version 0, at any broker. Unlike Kafka it rejects a broker that is running, has replicas or is a
/// metadata voter: Raft groups identify their members by these registrations.
/// </summary>
internal sealed class UnregisterBrokerHandler(HandlerServices services)
    : MessageHandler<UnregisterBrokerRequest, UnregisterBrokerResponse>(ApiKey.UnregisterBroker, services)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    protected override async ValueTask<bool> AnswerAsync(
        Exchange<UnregisterBrokerRequest, UnregisterBrokerResponse> exchange, RequestContext context)
    {
        (exchange.Response.ErrorCode, exchange.Response.ErrorMessage) =
            await UnregisterAsync(exchange.Request.BrokerId, context.Session.Closed);
        return true;
    }

    private async Task<(ErrorCode, string?)> UnregisterAsync(BrokerId broker, CancellationToken cancellation)
    {
        if (!await Services.Cluster.BarrierAsync(Timeout, cancellation))
            return RefusalCode.Of(ControllerFault.NoController, null);
        if (Services.Voters?.Voters.Contains(broker) == true)
        {
            return (ErrorCode.InvalidRequest,
                $"Broker {broker} is a metadata voter. Remove it with 'broker cluster voters' first.");
        }

        (ControllerFault fault, Refusal? refusal) =
            await Services.Controller.UnregisterBrokerAsync(broker, Timeout, cancellation);
        return RefusalCode.Of(fault, refusal);
    }
}
