using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Handlers.Dispatch;
using Broker.Server.Services;
using Answers = Broker.Server.Handlers.Dispatch.Exchange<
    Broker.Protocol.Messages.FindCoordinatorRequest, Broker.Protocol.Messages.FindCoordinatorResponse>;

namespace Broker.Server.Handlers;

/// <summary>
/// FindCoordinator, versions 0 to 6. The coordinator is the leader of the key's partition of __consumer_offsets for a
/// group, and of __transaction_state for a transactional id. The first request creates the topic. There is no share
/// coordinator, so that key type gets COORDINATOR_NOT_AVAILABLE.
/// </summary>
internal sealed class FindCoordinatorHandler(CoordinatorService coordinators)
    : MessageHandler<FindCoordinatorRequest, FindCoordinatorResponse>(ApiKey.FindCoordinator)
{
    private const sbyte Group = 0;
    private const sbyte Transaction = 1;
    private const sbyte Share = 2;
    private const short FirstWithShare = 6;
    private const string UnsupportedType = "The key type must be group or transaction.";

    protected override async ValueTask<bool> AnswerAsync(Answers exchange, RequestContext context)
    {
        (FindCoordinatorRequest request, FindCoordinatorResponse response) = (exchange.Request, exchange.Response);
        List<string> keys = context.Version < 4 ? [request.Key] : request.CoordinatorKeys;
        CoordinatorLocation unsupported = request.KeyType == Share && context.Version >= FirstWithShare
            ? new(ErrorCode.CoordinatorNotAvailable, UnsupportedType)
            : new(ErrorCode.InvalidRequest, UnsupportedType);
        LeaderSearch search = context.Session.LeaderSearch;
        CoordinatorLocation[] found = request.KeyType switch
        {
            Group => await coordinators.FindAsync(context.Call, AclResourceType.Group, keys, search),
            Transaction => await coordinators.FindAsync(context.Call, AclResourceType.TransactionalId, keys, search),
            _ => [.. keys.Select(_ => unsupported)],
        };
        if (Array.Exists(found, each => each.NeedsOtherBroker))
            context.Session.End();
        if (context.Version < 4)
        {
            (response.ErrorCode, response.NodeId) = (found[0].Error, found[0].Node);
            (response.Host, response.Port) = (found[0].Address.Host, found[0].Address.Port);
            response.ErrorMessage = context.Version >= 1 ? found[0].Message : null;
            return true;
        }

        for (int i = 0; i < keys.Count; i++)
        {
            FindCoordinatorResponse.Coordinator entry = response.Coordinators.Add();
            (entry.Key, entry.NodeId) = (keys[i], found[i].Node);
            (entry.Host, entry.Port) = (found[i].Address.Host, found[i].Address.Port);
            (entry.ErrorCode, entry.ErrorMessage) = found[i];
        }

        return true;
    }
}
