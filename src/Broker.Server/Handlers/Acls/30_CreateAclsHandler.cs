using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Handlers.Dispatch;

namespace Broker.Server.Handlers.Acls;

/// <summary>CreateAcls, versions 1 to 3: SECURITY_DISABLED, as from Kafka without an authorizer.</summary>
internal sealed class CreateAclsHandler()
    : MessageHandler<CreateAclsRequest, CreateAclsResponse>(ApiKey.CreateAcls)
{
    protected override ValueTask<bool> AnswerAsync(
        Exchange<CreateAclsRequest, CreateAclsResponse> exchange, RequestContext context)
    {
        for (int i = 0; i < exchange.Request.Creations.Count; i++)
        {
            CreateAclsResponse.AclCreationResult result = exchange.Response.Results.Add();
            (result.ErrorCode, result.ErrorMessage) = NoAuthorizer.Error;
        }

        return ValueTask.FromResult(true);
    }
}
