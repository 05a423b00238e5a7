using Broker.Model.Acls;

namespace Broker.Workflows.Setup.Kinds;

/// <summary>Marks the ACL changes that can take access away from the caller.</summary>
internal static class LockoutWarnings
{
    public static async Task AddAsync(SetupPlan plan, Dictionary<Change, AclBinding> changes)
    {
        ClusterState cluster = plan.Cluster;
        Dictionary<string, string>? settings = await cluster.AllowsAsync(AclOperation.DescribeConfigs)
            ? (await cluster.Configs.DescribeAsync((await cluster.BrokersAsync())[0])).Static.Inherited
            : null;
        string? caller = plan.Options.Caller is { } name ? $"User:{name}" : null;
        if (settings?.GetValueOrDefault("super.users")?.Split(';').Any(each => each.Trim() == caller) == true)
            return;

        IReadOnlyList<AclBinding> existing = await cluster.Client.Acls.ListAsync(null, cluster.Token);
        AclBinding[] all = [.. existing, .. changes.Values];
        HashSet<string?> own = [caller, "User:*"];
        own.UnionWith(
            [.. all.Where(acl => IsMembership(acl) && own.Contains(acl.Principal)).Select(acl => acl.ResourceName)]);
        HashSet<string> denied =
            [.. all.Where(acl => acl.Permission == AclPermission.Deny).Select(acl => acl.Principal)];

        // With allow.everyone.if.no.acl.found, the cluster's first ACL denies everybody else.
        bool isOpen = settings?.GetValueOrDefault("allow.everyone.if.no.acl.found") != "false"
            && !existing.Any(IsOfCluster)
            && !all.Any(acl => IsOfCluster(acl) && own.Contains(acl.Principal) && acl.Operation == AclOperation.All);
        foreach ((Change change, AclBinding acl) in changes)
        {
            bool revokes = (change.Wanted is null) == (acl.Permission == AclPermission.Allow)
                || (IsMembership(acl) && denied.Contains(acl.ResourceName));
            string? warning = revokes && own.Contains(acl.Principal)
                    ? "this takes access away from the user of this command, and may lock you out"
                : revokes && caller is null && (IsOfCluster(acl) || IsMembership(acl))
                    ? $"if this command logs in as {acl.Principal}, this may lock you out"
                : isOpen && IsOfCluster(acl)
                    ? "the first ACL on the cluster denies all other users, and may lock you out"
                : null;
            change.MayLockOut = warning is not null;
            change.Warnings.AddRange(warning is null ? [] : [warning]);
        }
    }

    private static bool IsMembership(AclBinding acl) => acl.ResourceType == AclResourceType.User;

    private static bool IsOfCluster(AclBinding acl) => acl.ResourceType == AclResourceType.Cluster;
}
