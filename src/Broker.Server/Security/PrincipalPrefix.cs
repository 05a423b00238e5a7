using Broker.Server.Security.Tls;

namespace Broker.Server.Security;

/// <summary>
/// Separates user names by mechanism, under <c>principal.prefix.enable</c>. The prefix is a part of the name, so it
/// reaches ACLs, quotas and other brokers without a new format. Users with a password have none.
/// </summary>
internal static class PrincipalPrefix
{
    public const string Token = "oauth:";
    public const string Certificate = "cert:";

    /// <summary>Whether a password user with this name could pass for a user of another mechanism.</summary>
    public static bool IsReserved(string name) => name == Principal.Anonymous.Name
        || name.StartsWith(Token, StringComparison.Ordinal) || name.StartsWith(Certificate, StringComparison.Ordinal);

    /// <summary>Like <see cref="SubjectName.Former"/>, for a name that may have a prefix.</summary>
    public static string Former(string name) => name.StartsWith(Token, StringComparison.Ordinal) ? name
        : name.StartsWith(Certificate, StringComparison.Ordinal)
            ? Certificate + SubjectName.Former(name[Certificate.Length..])
            : SubjectName.Former(name);
}
