using System.Collections.Immutable;
using Broker.Model.Acls;
using Broker.Model.Quotas;

namespace Broker.Metadata;

/// <summary>The cluster's ACLs, quotas and users. Each set stays the same instance until it changes.</summary>
internal sealed record AccessRules(ImmutableSortedSet<AclBinding> Acls, ImmutableSortedSet<ClientQuota> Quotas)
{
    /// <summary>The most ACLs and quotas together. Every broker keeps them in memory and in its snapshots.</summary>
    public const int MaxCount = 100_000;

    private static readonly ImmutableSortedSet<ScramCredential> NoCredentials =
        ImmutableSortedSet.Create<ScramCredential>(Comparer<ScramCredential>.Create(
            (a, b) => (new Ordinal(a.User), a.Mechanism).CompareTo((new Ordinal(b.User), b.Mechanism))));

    public static AccessRules Empty { get; } = new(
        ImmutableSortedSet.Create<AclBinding>(Comparer<AclBinding>.Create((a, b) => KeyOf(a).CompareTo(KeyOf(b)))),
        ImmutableSortedSet.Create<ClientQuota>(Comparer<ClientQuota>.Create((a, b) => KeyOf(a).CompareTo(KeyOf(b)))));

    public ImmutableSortedSet<ScramCredential> Credentials { get; private init; } = NoCredentials;

    public ScramCredential? FindCredential(string user, int mechanism) =>
        Credentials.TryGetValue(ScramCredential.Absent(user, mechanism), out ScramCredential found) ? found : null;

    /// <summary>Checks the feature level and the size limit.</summary>
    public static Plan Change(ClusterImage image, AccessChanged change)
    {
        if (FeatureLevelPlanner.Require(image, change.RequiredLevel, "Changing users, ACLs or quotas") is { } tooOld)
            return tooOld;

        AccessRules next = image.Access.Apply(change);
        if (next.Credentials.Count > MaxCount)
            return Plan.Refuse(RefusalReason.InvalidRequest, $"A cluster can have {MaxCount} SCRAM credentials.");

        return next.Acls.Count + next.Quotas.Count <= MaxCount ? Plan.Of(change) : Plan.Refuse(
            RefusalReason.InvalidRequest,
            $"A cluster can have {MaxCount} ACLs and quotas. Use prefixes, roles and default quotas to need fewer.");
    }

    public AccessRules Apply(AccessChanged change) => new(
        change.Added.Aggregate(Acls.Except(change.Removed), (acls, acl) => acls.Add(acl)),
        change.Quotas.Aggregate(
            Quotas, (quotas, quota) => quota.Value > 0 ? quotas.Remove(quota).Add(quota) : quotas.Remove(quota)))
    {
        Credentials = (change.Credentials?.Items ?? []).Aggregate(
            Credentials, (all, each) => each.Iterations > 0 ? all.Remove(each).Add(each) : all.Remove(each)),
    };

    /// <summary>The change that builds these rules from none, for snapshots.</summary>
    internal AccessChanged ToChange() => new([.. Acls], [], [.. Quotas], new([.. Credentials]));

    private static (int, Ordinal, int, Ordinal, Ordinal, int, int) KeyOf(AclBinding acl) => (
        (int)acl.ResourceType, new(acl.ResourceName), (int)acl.PatternType,
        new(acl.Principal), new(acl.Host), (int)acl.Operation, (int)acl.Permission);

    private static (Ordinal, Ordinal, Ordinal, Ordinal) KeyOf(ClientQuota quota) =>
        (new(quota.Entity.Ip), new(quota.Entity.User), new(quota.Entity.ClientId), new(quota.Key));

    /// <summary>Compares a string independently of the host's culture.</summary>
    private readonly record struct Ordinal(string? Text) : IComparable<Ordinal>
    {
        public int CompareTo(Ordinal other) => string.CompareOrdinal(Text, other.Text);
    }
}
