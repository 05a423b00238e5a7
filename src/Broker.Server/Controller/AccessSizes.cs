using Broker.Metadata;
using Broker.Model.Acls;
using Broker.Model.Quotas;

using static Broker.Metadata.ImageSizes;
using static Broker.Server.Budgets.StateBudget;

namespace Broker.Server.Controller;

/// <summary>Estimates the memory of ACLs, quotas and users, by the names of their owners. Thread-safe.</summary>
internal sealed class AccessSizes
{
    private volatile Total _last = new(AccessRules.Empty, 0);

    public static IEnumerable<(string Name, long Bytes)> All(AccessRules rules) =>
        [.. rules.Acls.Select(Of), .. rules.Quotas.Select(Of), .. rules.Credentials.Select(Of)];

    /// <summary>A removed entry has negative bytes.</summary>
    public static IEnumerable<(string Name, long Bytes)> Growth(AccessRules before, AccessRules after) =>
    [
        .. Signed(after.AclsSince(before.Acls) ?? new(before.Acls, after.Acls), Of),
        .. Signed(after.QuotasSince(before.Quotas) ?? new(before.Quotas, after.Quotas), Of),
        .. Signed(after.CredentialsSince(before.Credentials) ?? new(before.Credentials, after.Credentials), Of),
    ];

    /// <summary>Usually costs only what has changed since the last call.</summary>
    public long TotalOf(AccessRules rules)
    {
        Total last = _last;
        if (!ReferenceEquals(last.Rules, rules))
            _last = last = new(rules, last.Bytes + Growth(last.Rules, rules).Sum(entry => entry.Bytes));
        return last.Bytes;
    }

    private static IEnumerable<(string, long)> Signed<T>(Difference<T> difference, Func<T, (string, long)> size) =>
        difference.Removed.Select(size).Select(each => (each.Item1, -each.Item2)).Concat(difference.Added.Select(size));

    // An ACL is also in the authorizer's index.
    private static (string, long) Of(AclBinding acl) =>
        (acl.Principal, (2 * Entry) + SizeOf(acl.Principal) + SizeOf(acl.ResourceName) + SizeOf(acl.Host));

    private static (string, long) Of(ClientQuota quota) => (
        $"{quota.Entity.User} {quota.Entity.ClientId} {quota.Entity.Ip}".Trim(),
        Entry + SizeOf(quota.Entity.User) + SizeOf(quota.Entity.ClientId) + SizeOf(quota.Entity.Ip));

    // A credential includes a usual salt, so a new password adds nothing.
    private static (string, long) Of(ScramCredential user) =>
        (user.User, (2 * Entry) + SizeOf(user.User) + Math.Max(Entry, SizeOf(user.Salt)));

    private sealed record Total(AccessRules Rules, long Bytes);
}
