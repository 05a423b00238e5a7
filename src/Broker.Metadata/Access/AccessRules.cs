using System.Collections.Immutable;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Model.Quotas;

namespace Broker.Metadata;

/// <summary>The cluster's ACLs, quotas and users. Each set stays the same instance until it changes.</summary>
internal sealed record AccessRules
{
    /// <summary>The most ACLs and quotas together. Every broker keeps them in memory and in its snapshots.</summary>
    public const int MaxCount = 100_000;

    /// <summary>A reader that has missed more changes than this reads the whole sets again.</summary>
    private const int MaxSteps = 16;

    private static readonly ImmutableSortedSet<ScramCredential> NoCredentials =
        ImmutableSortedSet.Create<ScramCredential>(Comparer<ScramCredential>.Create(
            (a, b) => (new Ordinal(a.User), a.Mechanism).CompareTo((new Ordinal(b.User), b.Mechanism))));

    private static readonly ImmutableSortedDictionary<string, FormerPasswords> NoFormer =
        ImmutableSortedDictionary.Create<string, FormerPasswords>(StringComparer.Ordinal);

    private AccessRules()
    {
    }

    public static AccessRules Empty { get; } = new();

    public ImmutableSortedSet<AclBinding> Acls { get; private init; } =
        ImmutableSortedSet.Create<AclBinding>(Comparer<AclBinding>.Create((a, b) => KeyOf(a).CompareTo(KeyOf(b))));

    public ImmutableSortedSet<ClientQuota> Quotas { get; private init; } =
        ImmutableSortedSet.Create<ClientQuota>(Comparer<ClientQuota>.Create((a, b) => KeyOf(a).CompareTo(KeyOf(b))));

    public ImmutableSortedSet<ScramCredential> Credentials { get; private init; } = NoCredentials;

    /// <summary>By user. It has no empty records.</summary>
    public ImmutableSortedDictionary<string, FormerPasswords> Former { get; private init; } = NoFormer;

    /// <summary>The last changes, oldest first, so that derived state is updated at the cost of a change.</summary>
    private ImmutableArray<Step> Steps { get; init; } = [];

    /// <summary>The difference from an earlier <see cref="Acls"/>. Null if that is not a recent one.</summary>
    public Difference<AclBinding>? AclsSince(object earlier) =>
        Since(earlier, Acls, change => change.Added.Concat(change.Removed));

    /// <inheritdoc cref="AclsSince"/>
    public Difference<ClientQuota>? QuotasSince(object earlier) => Since(earlier, Quotas, change => change.Quotas);

    /// <inheritdoc cref="AclsSince"/>
    public Difference<ScramCredential>? CredentialsSince(object earlier) =>
        Since(earlier, Credentials, change => change.Credentials?.Items ?? []);

    /// <summary>The ACLs whose pattern has exactly this name, of any resource type.</summary>
    public IEnumerable<AclBinding> AclsNamed(string name) =>
        Enum.GetValues<AclResourceType>().SelectMany(type => AclsNamed(type, name));

    public IEnumerable<AclBinding> AclsNamed(AclResourceType type, string name) =>
        AclsStartingWith(type, name).TakeWhile(acl => acl.ResourceName.Length == name.Length);

    /// <summary>The ACLs of one resource type whose pattern's name starts with a text, in order.</summary>
    public IEnumerable<AclBinding> AclsStartingWith(AclResourceType type, string start)
    {
        // No pattern type has the number 0, so the search gives the place of the first such ACL.
        for (int i = ~Acls.IndexOf(new("", default, type, start) { PatternType = 0 });
            i < Acls.Count && Acls[i] is var acl && acl.ResourceType == type
                && acl.ResourceName.StartsWith(start, StringComparison.Ordinal);
            i++)
        {
            yield return acl;
        }
    }

    public ScramCredential? FindCredential(string user, int mechanism) =>
        Credentials.TryGetValue(ScramCredential.Absent(user, mechanism), out ScramCredential found) ? found : null;

    /// <summary>The user's current credentials, by mechanism.</summary>
    public IEnumerable<ScramCredential> CredentialsOf(string user)
    {
        // No mechanism has the number 0, so the search gives the place of the user's first credential.
        for (int i = ~Credentials.IndexOf(ScramCredential.Absent(user, 0));
            i < Credentials.Count && Credentials[i].User == user;
            i++)
        {
            yield return Credentials[i];
        }
    }

    public FormerPasswords FormerOf(string user) => Former.GetValueOrDefault(user) ?? new(user, [], []);

    /// <summary>Whether the change can take access away from a client. Call it before the change is applied.</summary>
    public bool IsRevokedBy(AccessChanged change)
    {
        HashSet<string> roles =
            [.. change.Added.Where(acl => acl.ResourceType == AclResourceType.User).Select(acl => acl.ResourceName)];
        return change.Removed.Any(acl => !IsDeny(acl)) || change.Added.Any(IsDeny)
            || (roles.Count > 0 && Acls.Any(acl => IsDeny(acl) && roles.Contains(acl.Principal)))
            || (change.Credentials?.Items ?? []).Any(each => CredentialsOf(each.User).Any());

        static bool IsDeny(AclBinding acl) => acl.Permission == AclPermission.Deny;
    }

    /// <summary>Checks the size limit.</summary>
    public static Plan Change(ClusterImage image, AccessChanged change)
    {
        AccessRules next = image.Access.Apply(change);
        if (next.Credentials.Count > MaxCount)
            return Plan.Refuse(RefusalReason.InvalidRequest, $"A cluster can have {MaxCount} SCRAM credentials.");

        return next.Acls.Count + next.Quotas.Count <= MaxCount ? Plan.Of(change) : Plan.Refuse(
            RefusalReason.InvalidRequest,
            $"A cluster can have {MaxCount} ACLs and quotas. Use prefixes, roles and default quotas to need fewer.");
    }

    public AccessRules Apply(AccessChanged change) => (change.Credentials?.Items ?? []).Aggregate(
        this with
        {
            Steps = [.. Steps.TakeLast(MaxSteps - 1), new([Acls, Quotas, Credentials], change)],
            Acls = change.Added.Aggregate(Acls.Except(change.Removed), (acls, acl) => acls.Add(acl)),
            Quotas = change.Quotas.Aggregate(
                Quotas, (all, quota) => quota.Value > 0 ? all.Remove(quota).Add(quota) : all.Remove(quota)),
        },
        (rules, credential) => rules.Replace(credential));

    public AccessRules Apply(FormerPasswords former) => this with
    {
        Former = former is { Overlapping: [], Spent: [] }
            ? Former.Remove(former.User)
            : Former.SetItem(former.User, former),
    };

    /// <summary>The change that builds all but <see cref="Former"/> from no rules, for snapshots.</summary>
    internal AccessChanged ToChange() => new([.. Acls], [], [.. Quotas], new([.. Credentials]));

    /// <summary>Setting or deleting a credential also ends the old passwords of its mechanism.</summary>
    private AccessRules Replace(ScramCredential next)
    {
        ImmutableSortedSet<ScramCredential> others = Credentials.Remove(next);
        AccessRules rules = this with { Credentials = next.Iterations > 0 ? others.Add(next) : others };
        return Former.TryGetValue(next.User, out FormerPasswords? old)
            ? rules.Apply(old with { Overlapping = old.Overlapping.RemoveAll(c => c.Mechanism == next.Mechanism) })
            : rules;
    }

    private Difference<T>? Since<T>(
        object earlier, ImmutableSortedSet<T> current, Func<AccessChanged, IEnumerable<T>> touched)
    {
        if (earlier == current)
            return new([], []);
        Step[] steps = [.. Steps.SkipWhile(step => !step.SetsBefore.Contains(earlier))];
        if (steps is [])
            return null;
        SortedSet<T> keys = new(steps.SelectMany(step => touched(step.Change)), current.KeyComparer);
        return new([.. Find((ImmutableSortedSet<T>)earlier)], [.. Find(current)]);

        IEnumerable<T> Find(ImmutableSortedSet<T> set) =>
            keys.Select(set.IndexOf).Where(index => index >= 0).Select(index => set[index]);
    }

    private static (int, Ordinal, int, Ordinal, Ordinal, int, int) KeyOf(AclBinding acl) => (
        (int)acl.ResourceType, new(acl.ResourceName), (int)acl.PatternType,
        new(acl.Principal), new(acl.Host), (int)acl.Operation, (int)acl.Permission);

    private static (Ordinal, Ordinal, Ordinal, Ordinal) KeyOf(ClientQuota quota) =>
        (new(quota.Entity.Ip), new(quota.Entity.User), new(quota.Entity.ClientId), new(quota.Key));

    private sealed record Step(object[] SetsBefore, AccessChanged Change);

    /// <summary>Compares a string independently of the host's culture.</summary>
    private readonly record struct Ordinal(string? Text) : IComparable<Ordinal>
    {
        public int CompareTo(Ordinal other) => string.CompareOrdinal(Text, other.Text);
    }
}

/// <summary>Turns one set into another. An item that was replaced, or set again, is in both parts.</summary>
internal sealed record Difference<T>(IReadOnlyList<T> Removed, IReadOnlyList<T> Added);
