using System.ComponentModel;
using System.Text.Json.Serialization;
using Broker.HttpApi.Errors;
using Broker.HttpApi.Pipeline;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Protocol.Admin.Access;
using Broker.Protocol.Admin.Protecting;
using Broker.Server.Security;
using Broker.Server.Services;
using Broker.Server.Services.Access;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.AspNetCore.Routing;

namespace Broker.HttpApi.Endpoints;

/// <summary>ACLs and role memberships.</summary>
internal static class AclEndpoints
{
    private const int MaxAcls = 1000;

    public static void Map(IEndpointRouteBuilder api)
    {
        RouteGroupBuilder acls = api.MapGroup("").WithTags("ACLs");
        acls.MapGet("/acls", ListAsync).WithName("listAcls").WithSummary("List the ACLs that match a filter");
        acls.MapPost("/acls", CreateAsync).Accepts<AclList>(JsonBody.MediaType)
            .WithName("createAcls").WithSummary("Create ACLs");
        acls.MapDelete("/acls", DeleteAsync).WithName("deleteAcls")
            .WithSummary("Delete the ACLs that match a filter, which must have a principal or resourceName");
        acls.MapGet("/acls/dependencies", ListDependenciesAsync).WithName("listAclDependencies")
            .WithSummary("List the share groups whose dead letters are copied with a user's permissions");
    }

    internal static async Task<IReadOnlyList<AccessDependency>> ListDependenciesAsync(
        ApiCall call, string? principal) =>
        (await call.RunAsync(AccessOperations.ListDependencies, new(principal))).Dependencies;

    internal static async Task<Page<Acl>> ListAsync(
        ApiCall call, string? principal, string? operation, string? resourceType, string? resourceName,
        string? patternType, string? host, string? permission, string? search, string? after, int? limit,
        string? sort, bool? descending)
    {
        AclFilter filter = FilterOf(principal, operation, resourceType, resourceName, patternType, host, permission);
        AclMatches found = (await call.RunAsync(caller => call.Services.AclService.DescribeAsync(caller, [filter])))[0];
        AdminException.ThrowIfFailed(found.Error);
        IEnumerable<AclBinding> acls = found.Acls
            .Where(acl => Paging.Matches(acl.Principal, search) || Paging.Matches(acl.ResourceName, search));
        return new Sorting<AclBinding>(sort, descending)
            .Text("principal", acl => acl.Principal).Text("permission", acl => Acl.Of(acl).Permission)
            .Text("operation", acl => Acl.Of(acl).Operation).Text("resource_type", acl => Acl.Of(acl).ResourceType)
            .Text("resource_name", acl => acl.ResourceName).Text("host", acl => acl.Host)
            .PageOf(acls, acl => acl.ToString(), after, limit).Select(Acl.Of);
    }

    internal static async Task<NoContent> CreateAsync(ApiCall call)
    {
        AclList request = await JsonBody.ReadAsync(call, ApiJson.Default.AclList);
        AclBinding[] acls = [.. Inputs.Items("acls", request.Acls, MaxAcls).Select(acl => acl.ToBinding())];
        NoContent done = await call.ChangeAsync(async caller =>
        {
            // An ALLOW must not be stored without the DENY that was meant to limit it.
            call.RequireCluster(AclOperation.Alter);
            foreach (AclBinding acl in acls)
            {
                if (AclRules.Check(acl) is { } problem)
                    AdminException.ThrowIfFailed($"Cannot create ACL '{acl}'", ErrorCode.InvalidRequest, problem);
            }

            foreach (var (acl, result) in acls.Zip(await call.Services.AclService.CreateAsync(caller, acls)))
                AdminException.ThrowIfFailed($"Cannot create ACL '{acl}'", result);
        });
        await ProtectionEndpoints.WarnAsync(
            call, acls.Select(acl => new ProposedChange(ProposedChange.Create, ProposedChange.AclEntry, "", Acl: acl)));
        return done;
    }

    internal static async Task<AclList> DeleteAsync(
        ApiCall call, string? principal, string? operation, string? resourceType, string? resourceName,
        string? patternType, string? host, string? permission)
    {
        call.RequireCluster(AclOperation.Alter);
        if (string.IsNullOrEmpty(principal) && string.IsNullOrEmpty(resourceName))
            throw ProblemException.Invalid("The filter could match every ACL.", "Pass principal or resourceName.");
        AclFilter filter = FilterOf(principal, operation, resourceType, resourceName, patternType, host, permission);
        AclMatches deleted = (await call.RunAsync(caller => call.Services.AclService.DeleteAsync(caller, [filter])))[0];
        AdminException.ThrowIfFailed(deleted.Error);
        await call.CatchUpAsync();
        return new AclList([.. deleted.Acls.Select(Acl.Of)]) { Denied = await FindDeniedAsync(call) };
    }

    private static async Task<AccessDependency[]?> FindDeniedAsync(ApiCall call)
    {
        try
        {
            AccessDependency[] denied = [.. (await ListDependenciesAsync(call, null)).Where(each => each.IsDenied)];
            return denied.Length > 0 ? denied : null;
        }
        catch (AdminException)
        {
            // The deletion has succeeded, and may have removed the caller's own access.
            return null;
        }
    }

    private static AclFilter FilterOf(
        string? principal, string? operation, string? resourceType, string? resourceName, string? patternType,
        string? host, string? permission)
    {
        return new AclFilter
        {
            Principal = principal,
            Operation = Inputs.Choice<AclOperation>("operation", operation) ?? AclOperation.Any,
            ResourceType = Inputs.Choice<AclResourceType>("resourceType", resourceType) ?? AclResourceType.Any,
            ResourceName = resourceName,
            PatternType = Inputs.Choice<AclPatternType>("patternType", patternType) ?? AclPatternType.Any,
            Host = host,
            Permission = Inputs.Choice<AclPermission>("permission", permission) ?? AclPermission.Any,
        };
    }
}

internal sealed record AclList(IReadOnlyList<Acl> Acls)
{
    [Description("Only in the response to a deletion: the work that now lacks a permission, if any.")]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<AccessDependency>? Denied { get; init; }
}

internal sealed record Acl(
    string Principal, string Operation, string ResourceType, string ResourceName, string PatternType = "Literal",
    string Host = AclBinding.Wildcard, string Permission = "Allow")
{
    public static Acl Of(AclBinding acl) => new(
        acl.Principal, $"{acl.Operation}", $"{acl.ResourceType}", acl.ResourceName, $"{acl.PatternType}", acl.Host,
        $"{acl.Permission}");

    public AclBinding ToBinding() => new(
        Principal, Inputs.Choice<AclOperation>("operation", Operation)!.Value,
        Inputs.Choice<AclResourceType>("resourceType", ResourceType)!.Value, ResourceName)
    {
        PatternType = Inputs.Choice<AclPatternType>("patternType", PatternType)!.Value,
        Host = Host,
        Permission = Inputs.Choice<AclPermission>("permission", Permission)!.Value,
    };
}
