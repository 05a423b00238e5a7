using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Handlers.Dispatch;

namespace Broker.Server.Handlers.Acls;

/// <summary>DescribeAcls, versions 1 to 3: SECURITY_DISABLED, as from Kafka without an authorizer.</summary>
internal sealed class DescribeAclsHandler()
    : MessageHandler<DescribeAclsRequest, DescribeAclsResponse>(ApiKey.DescribeAcls)
{
    protected override ValueTask<bool> AnswerAsync(
        Exchange<DescribeAclsRequest, DescribeAclsResponse> exchange, RequestContext context)
    {
        (exchange.Response.ErrorCode, exchange.Response.ErrorMessage) = NoAuthorizer.Error;
        return ValueTask.FromResult(true);
    }
}
