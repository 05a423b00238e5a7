using System.Collections.Immutable;
using System.Net;
using Broker.Metadata;
using Broker.Model.Acls;

namespace Broker.Server.Security;

/// <summary>The operations, as bits, that the ACLs evaluated so far allow and deny.</summary>
internal record struct AclAccess(bool IsMatched, int Allowed, int Denied)
{
    public readonly int? Result => IsMatched ? Allowed & ~Denied : null;
}

/// <summary>The ACLs of one resource pattern. Immutable.</summary>
/// <param name="rules">By principal and normalized host.</param>
/// <param name="ranges">The address ranges of each principal, once for each ACL.</param>
internal sealed class AclEntries(
    ImmutableDictionary<(string Principal, string Host), ImmutableArray<AclBinding>> rules,
    ImmutableDictionary<string, ImmutableArray<(IPNetwork Range, string Host)>> ranges,
    int aclsWithHosts)
{
    public static readonly AclEntries None = new([], [], 0);

    /// <param name="sign">1 adds the ACL, and -1 removes it.</param>
    /// <returns><see cref="None"/> if no ACL is left.</returns>
    public AclEntries With(AclBinding acl, int sign)
    {
        string host = ClientAddress.Normalize(acl.Host) ?? acl.Host;
        var next = rules.Updated((acl.Principal, host), [], all => Change(all, acl));
        return next.IsEmpty ? None : new(
            next,
            ClientAddress.RangeOf(acl.Host) is { } range
                ? ranges.Updated(acl.Principal, [], all => Change(all, (range, host)))
                : ranges,
            aclsWithHosts + (acl.Host == AclBinding.Wildcard ? 0 : sign));

        ImmutableArray<T> Change<T>(ImmutableArray<T> all, T item) =>
            sign > 0 ? all.Add(item) : all is [_] ? [] : all.Remove(item);
    }

    public void AddTo(ref AclAccess access, ReadOnlySpan<string> principals, string host)
    {
        access.IsMatched = true;
        for (int i = 0; i <= principals.Length; i++)
        {
            string principal = i < principals.Length ? principals[i] : AclIndex.AllUsers;
            Add(ref access, (principal, AclBinding.Wildcard));
            if (aclsWithHosts == 0)
                continue;
            Add(ref access, (principal, host));
            if (!ranges.TryGetValue(principal, out var own) || !IPAddress.TryParse(host, out IPAddress? from))
                continue;
            foreach ((IPNetwork range, string text) in own)
            {
                if (range.Contains(from))
                    Add(ref access, (principal, text));
            }
        }
    }

    private static int ImpliedBy(AclOperation allowed) => allowed switch
    {
        AclOperation.Read or AclOperation.Write or AclOperation.Delete or AclOperation.Alter =>
            AclIndex.Bit(AclOperation.Describe),
        AclOperation.AlterConfigs => AclIndex.Bit(AclOperation.DescribeConfigs),
        _ => 0,
    };

    private void Add(ref AclAccess access, (string, string) key)
    {
        foreach (AclBinding acl in rules.GetValueOrDefault(key, []))
        {
            int bits = acl.Operation == AclOperation.All ? int.MaxValue : AclIndex.Bit(acl.Operation);
            if (acl.Permission == AclPermission.Allow)
                access.Allowed |= bits | ImpliedBy(acl.Operation);
            else
                access.Denied |= bits;
        }
    }
}
