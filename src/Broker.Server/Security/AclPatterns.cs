using System.Collections.Immutable;
using Broker.Model.Acls;

namespace Broker.Server.Security;

/// <summary>The ACLs of one resource type. Immutable.</summary>
internal sealed record AclPatterns
{
    public static readonly AclPatterns None = new();

    public ImmutableDictionary<string, AclEntries> Literal { get; private init; } = [];

    private ImmutableDictionary<Prefix, AclEntries> Prefixed { get; init; } = [];

    /// <summary>With counts, because stored ACLs that are spelled differently can be equal here.</summary>
    private ImmutableDictionary<string, ImmutableDictionary<AclBinding, int>> ByPrincipal { get; init; } = [];

    private ImmutableDictionary<int, int> AclsByLength { get; init; } = [];

    /// <summary>The keys of <see cref="AclsByLength"/>, in ascending order.</summary>
    private int[] PrefixLengths { get; init; } = [];

    public IEnumerable<AclBinding> Of(string principal) => ByPrincipal.GetValueOrDefault(principal)?.Keys ?? [];

    /// <param name="sign">1 adds the ACL, and -1 removes it.</param>
    /// <returns><see cref="None"/> if no ACL is left.</returns>
    public AclPatterns With(AclBinding acl, int sign)
    {
        var byPrincipal = ByPrincipal.Updated(acl.Principal, [], all => all.Counted(acl, sign));
        if (byPrincipal.IsEmpty)
            return None;
        (AclPatterns next, string name) = (this with { ByPrincipal = byPrincipal }, acl.ResourceName);
        if (acl.PatternType == AclPatternType.Literal)
            return next with { Literal = Literal.Updated(name, AclEntries.None, each => each.With(acl, sign)) };

        ImmutableDictionary<int, int> lengths = AclsByLength.Counted(name.Length, sign);
        return next with
        {
            Prefixed = Prefixed.Updated(new(name, name.Length), AclEntries.None, each => each.With(acl, sign)),
            AclsByLength = lengths,
            PrefixLengths = lengths.Count == PrefixLengths.Length ? PrefixLengths : [.. lengths.Keys.Order()],
        };
    }

    /// <summary>Adds the ACLs on the name and on its prefixes, but not those on the wildcard.</summary>
    public void AddTo(ref AclAccess access, ReadOnlySpan<string> principals, string host, string name, bool asPrefix)
    {
        if (!asPrefix)
            Literal.GetValueOrDefault(name)?.AddTo(ref access, principals, host);
        foreach (int length in PrefixLengths)
        {
            if (length > name.Length)
                break;
            Prefixed.GetValueOrDefault(new(name, length))?.AddTo(ref access, principals, host);
        }
    }

    /// <summary>Whether an ACL is on the name itself, or on a prefix of it that is longer than this.</summary>
    public bool MatchesBeyond(string name, int length) => Literal.ContainsKey(name)
        || PrefixLengths.Any(each => each > length && each <= name.Length && Prefixed.ContainsKey(new(name, each)));

    /// <summary>The start of a name as a key, which a lookup need not allocate.</summary>
    private readonly record struct Prefix(string Name, int Length)
    {
        private ReadOnlySpan<char> Text => Name.AsSpan(0, Length);

        public bool Equals(Prefix other) => Text.SequenceEqual(other.Text);

        public override int GetHashCode() => string.GetHashCode(Text);
    }
}
