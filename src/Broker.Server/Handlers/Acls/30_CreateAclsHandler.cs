using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Handlers.Dispatch;
using Broker.Server.Services.Access;

namespace Broker.Server.Handlers.Acls;

/// <summary>CreateAcls, versions 1 to 3.</summary>
internal sealed class CreateAclsHandler(AclService acls)
    : MessageHandler<CreateAclsRequest, CreateAclsResponse>(ApiKey.CreateAcls)
{
    protected override async ValueTask<bool> AnswerAsync(
        Exchange<CreateAclsRequest, CreateAclsResponse> exchange, RequestContext context)
    {
        (CreateAclsRequest request, CreateAclsResponse response) = (exchange.Request, exchange.Response);
        foreach ((ErrorCode code, string? message) in
            await acls.CreateAsync(context.Call, [.. request.Creations.Select(BindingOf)]))
        {
            response.Results.Add(new() { ErrorCode = code, ErrorMessage = message });
        }

        return true;
    }

    private static AclBinding BindingOf(CreateAclsRequest.AclCreation acl) =>
        new(acl.Principal, (AclOperation)acl.Operation, (AclResourceType)acl.ResourceType, acl.ResourceName)
        {
            PatternType = (AclPatternType)acl.ResourcePatternType,
            Host = acl.Host,
            Permission = (AclPermission)acl.PermissionType,
        };
}
