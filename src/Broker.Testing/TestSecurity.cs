using System.Security.Cryptography;
using Broker.Client.Security;
using Broker.Server.Security.Tls;

namespace Broker.Testing;

/// <summary>The CA and the administrator of a cluster from <see cref="TestCluster.StartSecureAsync"/>.</summary>
public sealed class TestSecurity
{
    internal TestSecurity(string directory) => Authority = new CertificateAuthority(directory, TimeProvider.System);

    /// <summary>Issues further certificates that the brokers trust.</summary>
    public CertificateAuthority Authority { get; }

    /// <summary>The super user <c>admin</c> and its random password.</summary>
    public SaslOptions Admin { get; } = new() { Username = "admin", Password = RandomNumberGenerator.GetHexString(32) };

    /// <summary>Options that trust the cluster's CA.</summary>
    public TlsOptions Tls => new() { CaFile = Authority.CertificateFile };

    internal Dictionary<string, string> CreateSettings(int broker) => new()
    {
        ["listener.security.protocol.map"] = "client:SASL_SSL",
        ["security.inter.broker.protocol"] = "SSL",
        ["ssl.keystore.location"] = Authority.IssueBroker(broker, ["127.0.0.1", "localhost"], TimeSpan.FromDays(365)),
        ["ssl.truststore.location"] = Authority.CertificateFile,
        ["sasl.enabled.mechanisms"] = "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512",
        ["sasl.bootstrap.user"] = Admin.Username!,
        ["sasl.bootstrap.password"] = Admin.Password!,
        ["authorizer.class.name"] = "StandardAuthorizer",
        ["super.users"] = $"User:{Admin.Username}",
    };
}
