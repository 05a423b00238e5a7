using System.Security.Cryptography;
using Broker.Client;
using Broker.Model;
using Broker.Testing;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;
using Xunit;

namespace Broker.Server.Tests.Security.Authentication;

/// <summary>One broker with a listener of each protocol, which trusts tokens signed with a key in a file.</summary>
public sealed class SecureBroker : IAsyncLifetime
{
    public DirectoryInfo Folder { get; } = Directory.CreateTempSubdirectory("broker-security-");

    public TestCluster Cluster { get; private set; } = null!;

    public TestSecurity Security => Cluster.Security!;

    public RsaSecurityKey Key { get; } = NewKey("first");

    internal AuditLines Audit { get; } = new();

    internal bool PrefixesPrincipals { get; init; }

    private string KeysFile => Path.Combine(Folder.FullName, "jwks.json");

    public static RsaSecurityKey NewKey(string id) => new(RSA.Create(2048)) { KeyId = id };

    public async ValueTask InitializeAsync()
    {
        Publish(Key);
        Cluster = await TestCluster.StartSecureAsync(new TestClusterOptions
        {
            Brokers = 1,
            Loggers = Audit,
            Settings = new Dictionary<string, string>
            {
                ["listeners.mtls.bind"] = "127.0.0.1:0",
                ["listeners.sasl.bind"] = "127.0.0.1:0",
                ["listeners.open.bind"] = "127.0.0.1:0",
                ["listeners.short.bind"] = "127.0.0.1:0",
                ["listeners.hasty.bind"] = "127.0.0.1:0",
                ["listener.security.protocol.map"] =
                    "client:SASL_SSL,mtls:SSL,sasl:SASL_PLAINTEXT,short:SASL_PLAINTEXT,hasty:SASL_SSL,bound:SASL_SSL",
                ["listener.name.short.connections.max.reauth.ms"] = "500",
                ["listener.name.hasty.connection.authentication.timeout.ms"] = "100",
                ["connection.authentication.timeout.ms"] = "600000",
                ["connection.failed.authentication.delay.ms"] = "0",
                ["http.ssl.enable"] = "true",
                ["ssl.client.auth"] = "required",
                ["ssl.principal.mapping.rules"] = "RULE:^CN=([^,]+)$/$1/L",
                ["principal.prefix.enable"] = PrefixesPrincipals ? "true" : "false",
                ["listeners.bound.bind"] = "127.0.0.1:0",
                ["listener.name.bound.ssl.client.auth"] = "requested",
                ["super.users"] = "User:admin;Role:ops",
                ["sasl.enabled.mechanisms"] = "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512,OAUTHBEARER",
                ["sasl.oauthbearer.jwks.endpoint.url"] = "file:" + KeysFile,
                ["sasl.oauthbearer.expected.issuer"] = "issuer",
                ["sasl.oauthbearer.expected.audience"] = "broker",
                ["sasl.oauthbearer.roles.claim.name"] = "realm.roles",
                ["sasl.oauthbearer.scope.roles"] = "api://broker/admin=ops, read=Role:readers",
            },
        });
    }

    public async ValueTask DisposeAsync()
    {
        await Cluster.DisposeAsync();
        Folder.Delete(recursive: true);
    }

    public HostAndPort AddressOf(string listener) => Cluster[1].Node.Cluster!.Image.Brokers[new BrokerId(1)]
        .Details.Listeners.Single(each => each.Name == listener).Address;

    public ClientOptions On(string listener) => ClientOptions.For($"{AddressOf(listener)}");

    public Task AuditedAsync(string text) => Eventually.HoldsAsync(() => Audit.Lines.Any(line => line.Contains(text)));

    public void Publish(RsaSecurityKey key)
    {
        string n = Base64UrlEncoder.Encode(key.Rsa.ExportParameters(false).Modulus);
        File.WriteAllText(KeysFile, $$"""{"keys":[{"kty":"RSA","kid":"{{key.KeyId}}","e":"AQAB","n":"{{n}}"}]}""");
    }

    public static string Claims =>
        """{"iss":"issuer","aud":"broker","sub":"svc","realm":{"roles":["ops"]},"exp":4000000000}""";

    public string Sign(string claims, SecurityKey? key = null) =>
        new JsonWebTokenHandler { SetDefaultTimesOnTokenCreation = false }
            .CreateToken(claims, new SigningCredentials(key ?? Key, "RS256"));
}
