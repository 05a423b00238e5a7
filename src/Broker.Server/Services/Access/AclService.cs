using Broker.Metadata;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Server.Controller;
using Broker.Server.Security;

namespace Broker.Server.Services.Access;

/// <summary>Lists, creates and deletes ACLs, on any broker. Thread-safe.</summary>
internal sealed class AclService(IClusterView cluster, IController controller, Authorizer authorizer, AuditLog audit)
{
    private const int MaxPerRecord = 500;

    /// <summary>Returns the matching ACLs for each filter. Linearizable.</summary>
    public Task<AclMatches[]> DescribeAsync(CallContext call, IReadOnlyList<AclFilter> filters) =>
        MatchAsync(call, AclOperation.Describe, filters);

    /// <summary>Returns one result per ACL, in order. Creating an ACL that exists succeeds.</summary>
    public async Task<ChangeResult[]> CreateAsync(CallContext call, IReadOnlyList<AclBinding> acls)
    {
        if (Rejection(call, AclOperation.Alter) is { } rejection)
            return [.. acls.Select(_ => rejection)];

        string?[] problems = [.. acls.Select(AclRules.Check)];
        IEnumerable<AclBinding> valid = acls.Where((_, i) => problems[i] is null).OrderBy(IsAllow);
        ChangeResult result = await CommitAsync(call, "CreateAcl", valid, chunk => new([.. chunk], [], []));
        return [.. problems.Select(problem => problem is null ? result : (ErrorCode.InvalidRequest, problem))];
    }

    /// <summary>Returns the deleted ACLs for each filter.</summary>
    public async Task<AclMatches[]> DeleteAsync(CallContext call, IReadOnlyList<AclFilter> filters)
    {
        AclMatches[] matches = await MatchAsync(call, AclOperation.Alter, filters);
        IEnumerable<AclBinding> found = matches.SelectMany(match => match.Acls).OrderByDescending(IsAllow);
        ChangeResult result = await CommitAsync(call, "DeleteAcl", found, chunk => new([], [.. chunk], []));
        return result.Code == ErrorCode.None
            ? matches
            : [.. matches.Select(match => match.Acls.Count == 0 ? match : new AclMatches(result, []))];
    }

    // Deny ACLs are created first and deleted last, so that a partly committed change grants nothing extra.
    private static bool IsAllow(AclBinding acl) => acl.Permission == AclPermission.Allow;

    // MirrorMaker skips its ACL sync on SECURITY_DISABLED.
    private ChangeResult? Rejection(in CallContext call, AclOperation operation) =>
        authorizer.IsEnabled
            ? authorizer.Denial(call, operation, Resource.Cluster)
            : (ErrorCode.SecurityDisabled,
                "No authorizer is configured on the broker. Set authorizer.class.name to StandardAuthorizer.");

    private async Task<AclMatches[]> MatchAsync(
        CallContext call, AclOperation operation, IReadOnlyList<AclFilter> filters)
    {
        ChangeResult? error = Rejection(call, operation);
        if (error is null && !await cluster.BarrierAsync(call.Timeout, call.Cancellation))
            error = ChangeResult.NoLeader;
        if (error is not null)
            return [.. filters.Select(_ => new AclMatches(error.Value, []))];

        AccessRules rules = cluster.Image.Access;
        HashSet<AclBinding> listed = [];
        long repeatsLeft = (long)rules.Acls.Count + filters.Count;
        return [.. filters.Select(filter => AclRules.IsDefined(filter)
            ? new AclMatches(default, [.. CandidatesOf(filter).Where(filter.Matches).Where(IsListed)])
            : new AclMatches((ErrorCode.InvalidRequest, "The filter contains an unknown value."), []))];

        // Filters that overlap must not multiply the result. Every ACL is still listed for its first filter.
        bool IsListed(AclBinding acl) => listed.Add(acl) || repeatsLeft-- > 0;

        IEnumerable<AclBinding> CandidatesOf(AclFilter filter) =>
            filter is { ResourceName: { } name, PatternType: not AclPatternType.Match }
                ? rules.AclsNamed(name)
                : rules.Acls;
    }

    /// <summary>Stops at the first failure. Earlier chunks stay committed, and repeating them is harmless.</summary>
    private async Task<ChangeResult> CommitAsync(
        CallContext call, string action, IEnumerable<AclBinding> acls, Func<AclBinding[], AccessChanged> change)
    {
        ChangeResult outcome = default;
        foreach (AclBinding[] chunk in acls.Distinct().Chunk(MaxPerRecord))
        {
            ChangeResult result = await controller.AlterAccessAsync(change(chunk), call.Timeout, AuditLog.Uncancelled);
            foreach (AclBinding acl in chunk)
                audit.ChangedAccess(call, action, new(acl.ResourceType, acl.ResourceName), result.Code, $"{acl}");
            if (result.Code == RefusalCode.Unconfirmed)
                outcome = result;
            else if (result.Code != ErrorCode.None)
                return result;
        }

        return outcome;
    }
}

internal sealed record AclMatches(ChangeResult Error, IReadOnlyList<AclBinding> Acls);
