using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using Broker.Testing;

namespace Broker.HttpApi.Tests.Support;

/// <summary>TLS on every port, with passwords, tokens and optional client certificates.</summary>
public class SecureApiCluster : ApiCluster
{
    private readonly RSA _key = RSA.Create(2048);
    private readonly string _keysFile = Path.GetTempFileName();

    public ApiClient Admin => Api.As("admin", Cluster.Security!.Admin.Password!);

    public ApiClient WithToken(string role, long expiry = 4_000_000_000)
    {
        static string Encode(string json) => Base64Url.EncodeToString(Encoding.UTF8.GetBytes(json));
        string signed = Encode("""{"alg":"RS256","kid":"k"}""") + "."
            + Encode($$"""{"iss":"issuer","aud":"broker","sub":"svc","roles":["{{role}}"],"exp":{{expiry}}}""");
        byte[] signature =
            _key.SignData(Encoding.ASCII.GetBytes(signed), HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
        return Api.With("Authorization", $"Bearer {signed}.{Base64Url.EncodeToString(signature)}");
    }

    public override async ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        await base.DisposeAsync();
        File.Delete(_keysFile);
        _key.Dispose();
    }

    protected override Task<TestCluster> StartAsync(TestClusterOptions options)
    {
        string modulus = Base64Url.EncodeToString(_key.ExportParameters(false).Modulus);
        File.WriteAllText(_keysFile, $$"""{"keys":[{"kty":"RSA","kid":"k","e":"AQAB","n":"{{modulus}}"}]}""");
        return TestCluster.StartSecureAsync(options with
        {
            Settings = new Dictionary<string, string>(options.Settings)
            {
                ["http.ssl.enable"] = "true",
                ["listener.name.http.ssl.client.auth"] = "requested",
                ["connection.failed.authentication.delay.ms"] = "0",
                ["super.users"] = "User:admin;Role:ops",
                ["sasl.enabled.mechanisms"] = "SCRAM-SHA-256,SCRAM-SHA-512,OAUTHBEARER",
                ["sasl.oauthbearer.jwks.endpoint.url"] = "file:" + _keysFile,
                ["sasl.oauthbearer.expected.issuer"] = "issuer",
                ["sasl.oauthbearer.expected.audience"] = "broker",
                ["sasl.oauthbearer.roles.claim.name"] = "roles",
            },
        });
    }
}
