using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Handlers.Dispatch;

namespace Broker.Server.Handlers.Acls;

/// <summary>DeleteAcls, versions 1 to 3: SECURITY_DISABLED, as from Kafka without an authorizer.</summary>
internal sealed class DeleteAclsHandler()
    : MessageHandler<DeleteAclsRequest, DeleteAclsResponse>(ApiKey.DeleteAcls)
{
    protected override ValueTask<bool> AnswerAsync(
        Exchange<DeleteAclsRequest, DeleteAclsResponse> exchange, RequestContext context)
    {
        for (int i = 0; i < exchange.Request.Filters.Count; i++)
        {
            DeleteAclsResponse.DeleteAclsFilterResult result = exchange.Response.FilterResults.Add();
            (result.ErrorCode, result.ErrorMessage) = NoAuthorizer.Error;
        }

        return ValueTask.FromResult(true);
    }
}
