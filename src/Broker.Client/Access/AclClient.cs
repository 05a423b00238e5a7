using Broker.Client.Administration;
using Broker.Model.Acls;
using Broker.Protocol.Admin.Access;
using Broker.Protocol.Messages;

namespace Broker.Client.Access;

/// <inheritdoc cref="IAclClient"/>
internal sealed class AclClient : IAclClient
{
    private readonly AdminClient _admin;

    internal AclClient(AdminClient admin) => _admin = admin;

    public async Task<IReadOnlyList<AclBinding>> ListAsync(AclFilter? filter = null, CancellationToken token = default)
    {
        filter ??= new AclFilter();
        DescribeAclsRequest request = new()
        {
            ResourceTypeFilter = (sbyte)filter.ResourceType,
            ResourceNameFilter = filter.ResourceName,
            PatternTypeFilter = (sbyte)filter.PatternType,
            PrincipalFilter = filter.Principal,
            HostFilter = filter.Host,
            Operation = (sbyte)filter.Operation,
            PermissionType = (sbyte)filter.Permission,
        };
        DescribeAclsResponse response = await _admin.AskAnyAsync(request, token).ConfigureAwait(false);
        AdminClient.ThrowIfFailed(response.ErrorCode, "cannot list ACLs", response.ErrorMessage);
        return [.. response.Resources.SelectMany(resource => resource.Acls, BindingOf)];
    }

    public async Task CreateAsync(IReadOnlyList<AclBinding> acls, CancellationToken token = default)
    {
        CreateAclsRequest request = new();
        foreach (AclBinding acl in acls)
        {
            CreateAclsRequest.AclCreation entry = request.Creations.Add();
            (entry.ResourceType, entry.ResourcePatternType) = ((sbyte)acl.ResourceType, (sbyte)acl.PatternType);
            (entry.ResourceName, entry.Principal, entry.Host) = (acl.ResourceName, acl.Principal, acl.Host);
            (entry.Operation, entry.PermissionType) = ((sbyte)acl.Operation, (sbyte)acl.Permission);
        }

        CreateAclsResponse response = await _admin.TellAsync(request, token).ConfigureAwait(false);
        foreach ((AclBinding acl, CreateAclsResponse.AclCreationResult result) in acls.Zip(response.Results))
            AdminClient.ThrowIfFailed(result.ErrorCode, $"cannot create ACL '{acl}'", result.ErrorMessage);
    }

    public async Task<IReadOnlyList<AclBinding>> DeleteAsync(
        IReadOnlyList<AclFilter> filters, CancellationToken token = default)
    {
        DeleteAclsRequest request = new();
        foreach (AclFilter filter in filters)
            request.Filters.Add(Encode(filter));
        DeleteAclsResponse response = await _admin.TellAsync(request, token).ConfigureAwait(false);
        foreach (DeleteAclsResponse.DeleteAclsFilterResult result in response.FilterResults)
        {
            AdminClient.ThrowIfFailed(result.ErrorCode, "cannot delete ACLs", result.ErrorMessage);
            foreach (DeleteAclsResponse.DeleteAclsMatchingAcl acl in result.MatchingAcls)
                AdminClient.ThrowIfFailed(acl.ErrorCode, "cannot delete an ACL", acl.ErrorMessage);
        }

        return [.. response.FilterResults.SelectMany(result => result.MatchingAcls).Select(BindingOf).Distinct()];
    }

    /// <summary>
    /// Lists the share groups whose dead letters are copied with a user's permissions: at most 1,000, and first those
    /// whose user lacks one.
    /// </summary>
    /// <param name="principal">Such as <c>User:alice</c>; null for all users.</param>
    /// <param name="token">Cancels the call.</param>
    /// <exception cref="RequestException">The caller is not authorized, or the cluster is Apache Kafka.</exception>
    public async Task<IReadOnlyList<AccessDependency>> ListDependenciesAsync(
        string? principal = null, CancellationToken token = default)
    {
        const string Failed = "cannot list what depends on ACLs";
        AccessDependenciesResponse response = await _admin.Operations
            .RunAsync(AccessOperations.ListDependencies, new(principal), Failed, token).ConfigureAwait(false);
        return response.Dependencies;
    }

    private static DeleteAclsRequest.DeleteAclsFilter Encode(AclFilter filter) =>
        new()
        {
            ResourceTypeFilter = (sbyte)filter.ResourceType,
            ResourceNameFilter = filter.ResourceName,
            PatternTypeFilter = (sbyte)filter.PatternType,
            PrincipalFilter = filter.Principal,
            HostFilter = filter.Host,
            Operation = (sbyte)filter.Operation,
            PermissionType = (sbyte)filter.Permission,
        };

    private static AclBinding BindingOf(
        DescribeAclsResponse.DescribeAclsResource resource, DescribeAclsResponse.AclDescription acl) =>
        new(acl.Principal, (AclOperation)acl.Operation, (AclResourceType)resource.ResourceType, resource.ResourceName)
        {
            PatternType = (AclPatternType)resource.PatternType,
            Host = acl.Host,
            Permission = (AclPermission)acl.PermissionType,
        };

    private static AclBinding BindingOf(DeleteAclsResponse.DeleteAclsMatchingAcl acl) =>
        new(acl.Principal, (AclOperation)acl.Operation, (AclResourceType)acl.ResourceType, acl.ResourceName)
        {
            PatternType = (AclPatternType)acl.PatternType,
            Host = acl.Host,
            Permission = (AclPermission)acl.PermissionType,
        };
}
