using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Handlers.Dispatch;
using Broker.Server.Services.Access;

namespace Broker.Server.Handlers.Acls;

/// <summary>DeleteAcls, versions 1 to 3.</summary>
internal sealed class DeleteAclsHandler(AclService acls)
    : MessageHandler<DeleteAclsRequest, DeleteAclsResponse>(ApiKey.DeleteAcls)
{
    protected override async ValueTask<bool> AnswerAsync(
        Exchange<DeleteAclsRequest, DeleteAclsResponse> exchange, RequestContext context)
    {
        (DeleteAclsRequest request, DeleteAclsResponse response) = (exchange.Request, exchange.Response);
        foreach (AclMatches deleted in await acls.DeleteAsync(context.Call, [.. request.Filters.Select(FilterOf)]))
        {
            DeleteAclsResponse.DeleteAclsFilterResult result = response.FilterResults.Add();
            (result.ErrorCode, result.ErrorMessage) = deleted.Error;
            foreach (AclBinding acl in deleted.Acls)
            {
                DeleteAclsResponse.DeleteAclsMatchingAcl entry = result.MatchingAcls.Add();
                (entry.ResourceType, entry.PatternType) = ((sbyte)acl.ResourceType, (sbyte)acl.PatternType);
                (entry.ResourceName, entry.Principal, entry.Host) = (acl.ResourceName, acl.Principal, acl.Host);
                (entry.Operation, entry.PermissionType) = ((sbyte)acl.Operation, (sbyte)acl.Permission);
            }
        }

        return true;
    }

    private static AclFilter FilterOf(DeleteAclsRequest.DeleteAclsFilter filter) => new()
    {
        ResourceType = (AclResourceType)filter.ResourceTypeFilter,
        ResourceName = filter.ResourceNameFilter,
        PatternType = (AclPatternType)filter.PatternTypeFilter,
        Principal = filter.PrincipalFilter,
        Host = filter.HostFilter,
        Operation = (AclOperation)filter.Operation,
        Permission = (AclPermission)filter.PermissionType,
    };
}
