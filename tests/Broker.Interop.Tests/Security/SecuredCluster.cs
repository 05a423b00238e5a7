using System.Diagnostics;
using Broker.Interop.Tests.Clients;
using Broker.Testing;
using Xunit;

namespace Broker.Interop.Tests.Security;

/// <summary>A broker with SASL_SSL and mutual TLS listeners, and the OpenID provider that it trusts.</summary>
public sealed class SecuredCluster : IAsyncLifetime
{
    private const string ClientSecret = "client-secret";

    private static readonly string Script = Path.Combine(Tree.Suite, "node", "oidc.mjs");

    private Process? _provider;
    private TestCluster? _cluster;
    private string _issuer = "";

    public TestCluster Cluster
    {
        get
        {
            StockClients.RequireScript(Script);
            return _cluster!;
        }
    }

    public async ValueTask InitializeAsync()
    {
        if (!StockClients.HasNode)
            return;

        _provider = Process.Start(new ProcessStartInfo(StockClients.Node, [Script, "service", ClientSecret])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        })!;
        while (!_issuer.StartsWith("http", StringComparison.Ordinal))
            _issuer = await _provider.StandardOutput.ReadLineAsync() ?? throw new IOException($"{Script} ended");

        _cluster = await TestCluster.StartSecureAsync(new TestClusterOptions
        {
            Brokers = 1,
            Settings = new Dictionary<string, string>
            {
                ["listeners.mtls.bind"] = "127.0.0.1:0",
                ["listener.security.protocol.map"] = "client:SASL_SSL,mtls:SSL",
                ["ssl.client.auth"] = "required",
                ["super.users"] = "User:admin;User:service;User:CN=alice",
                ["sasl.enabled.mechanisms"] = "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512,OAUTHBEARER",
                ["sasl.oauthbearer.expected.issuer"] = _issuer,
                ["sasl.oauthbearer.expected.audience"] = "broker",
            },
        });
    }

    public async ValueTask DisposeAsync()
    {
        _provider?.Kill();
        _provider?.Dispose();
        if (_cluster is not null)
            await _cluster.DisposeAsync();
    }

    /// <summary>librdkafka's settings for a SASL mechanism, or for a client certificate with "SSL".</summary>
    public Dictionary<string, string> ConfigFor(string mechanism)
    {
        TestSecurity security = Cluster.Security!;
        Dictionary<string, string> config = mechanism switch
        {
            "SSL" => new()
            {
                ["bootstrap.servers"] = Cluster[1].Node.Cluster!.Image.Brokers.Values.Single().Details.Listeners
                    .Single(listener => listener.Name == "mtls").Address.ToString(),
                ["security.protocol"] = "SSL",
                ["ssl.key.location"] = security.Authority.IssueClient("alice", TimeSpan.FromDays(1)),
            },
            "OAUTHBEARER" => new()
            {
                ["sasl.oauthbearer.method"] = "oidc",
                ["sasl.oauthbearer.client.id"] = "service",
                ["sasl.oauthbearer.client.secret"] = ClientSecret,
                ["sasl.oauthbearer.token.endpoint.url"] = _issuer + "/token",
            },
            _ => new() { ["sasl.username"] = "admin", ["sasl.password"] = security.Admin.Password! },
        };
        config["ssl.ca.location"] = security.Authority.CertificateFile;
        config.TryAdd("bootstrap.servers", Cluster.BootstrapServers);
        if (config.TryAdd("security.protocol", "SASL_SSL"))
            config["sasl.mechanism"] = mechanism;
        else
            config["ssl.certificate.location"] = config["ssl.key.location"];
        return config;
    }
}
