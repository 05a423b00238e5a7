using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Handlers.Dispatch;
using Broker.Server.Services.Access;

namespace Broker.Server.Handlers.Acls;

/// <summary>DescribeAcls, versions 1 to 3.</summary>
internal sealed class DescribeAclsHandler(AclService acls)
    : MessageHandler<DescribeAclsRequest, DescribeAclsResponse>(ApiKey.DescribeAcls)
{
    protected override async ValueTask<bool> AnswerAsync(
        Exchange<DescribeAclsRequest, DescribeAclsResponse> exchange, RequestContext context)
    {
        (DescribeAclsRequest request, DescribeAclsResponse response) = (exchange.Request, exchange.Response);
        AclMatches matches = (await acls.DescribeAsync(context.Call, [FilterOf(request)]))[0];
        (response.ErrorCode, response.ErrorMessage) = matches.Error;
        foreach (IGrouping<(sbyte, string, sbyte), AclBinding> pattern in
            matches.Acls.GroupBy(acl => ((sbyte)acl.ResourceType, acl.ResourceName, (sbyte)acl.PatternType)))
        {
            DescribeAclsResponse.DescribeAclsResource resource = response.Resources.Add();
            (resource.ResourceType, resource.ResourceName, resource.PatternType) = pattern.Key;
            foreach (AclBinding acl in pattern)
            {
                DescribeAclsResponse.AclDescription entry = resource.Acls.Add();
                (entry.Principal, entry.Host) = (acl.Principal, acl.Host);
                (entry.Operation, entry.PermissionType) = ((sbyte)acl.Operation, (sbyte)acl.Permission);
            }
        }

        return true;
    }

    private static AclFilter FilterOf(DescribeAclsRequest filter) => new()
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
