using Broker.Server.Configuration;

namespace Broker.Server.Node;

/// <summary>Validates the security configuration of a broker that is not running.</summary>
internal static class SecurityCheck
{
    /// <summary>Loads the certificates, keys and password files as a starting broker does.</summary>
    /// <returns>The ports that other hosts could use without authentication.</returns>
    /// <exception cref="ConfigurationException">A file is unreadable or invalid.</exception>
    public static IReadOnlyList<string> Run(BrokerOptions options, BrokerEnvironment environment)
    {
        _ = new NodeSecurity(options, environment, () => throw new InvalidOperationException("No broker is running."));
        return [.. NodeSecurity.OpenPorts(options)];
    }

    /// <summary>Describes, for an operator, whether mechanisms share user names. Null without authentication.</summary>
    public static string? DescribePrincipals(BrokerOptions options) => options.Security switch
    {
        { PrefixesPrincipals: true } => "User:NAME for passwords, User:oauth:NAME for tokens and User:cert:NAME for "
            + "certificates (principal.prefix.enable)",
        { Listeners.Count: 0, Tokens: null, Http: null } => null,
        _ => "a password, a token and a certificate with the same name are the same user, also in super.users; "
            + "principal.prefix.enable=true separates them (see docs/operate/security.md)",
    };

    /// <summary>Describes, for an operator, how other brokers authenticate.</summary>
    public static string DescribePeerAuthentication(BrokerOptions options) => options.Security switch
    {
        { RequiresPeerTls: true } => "mutual TLS",
        { RequiresPeerSecret: true } => "shared secret",
        { HasPeerSecret: true } => "only for unknown brokers; remove peer.secret.migration once all have the secret",
        { ChallengesPeers: true } =>
            "only for unknown brokers; set peer.secret or use TLS (see docs/operate/security.md)",
        _ => "off",
    };
}
