using System.Collections.Immutable;

namespace Broker.Server.Security;

/// <summary>The authenticated user on whose behalf a call runs. Immutable; equal when the names are equal.</summary>
/// <param name="Name">The user name, without the <c>User:</c> prefix.</param>
internal sealed record Principal(string Name)
{
    private readonly string _text = "User:" + Name;

    /// <summary>The caller on a listener without authentication.</summary>
    public static Principal Anonymous { get; } = new("ANONYMOUS");

    public string Name { get; } = Name;

    /// <summary>The roles that the identity provider granted, without the <c>Role:</c> prefix.</summary>
    public ImmutableArray<string> Roles { get; init; } = [];

    /// <summary>The name in earlier releases. It differs only for some certificate subjects.</summary>
    internal string FormerName { get; } = PrincipalPrefix.Former(Name);

    public bool Equals(Principal? other) => Name == other?.Name;

    public override int GetHashCode() => StringComparer.Ordinal.GetHashCode(Name);

    /// <summary>The form used in ACLs and logs, such as <c>User:alice</c>.</summary>
    public override string ToString() => _text;
}
