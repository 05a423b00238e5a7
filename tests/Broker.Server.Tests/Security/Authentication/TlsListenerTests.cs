using System.Diagnostics.Metrics;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Broker.Client;
using Broker.Client.Security;
using Broker.Model;
using Broker.Protocol.Security;
using Broker.Server.Configuration.Authentication;
using Broker.Server.Http;
using Broker.Server.Security.Tls;
using Broker.Testing;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace Broker.Server.Tests.Security.Authentication;

public sealed class TlsListenerTests(SecureBroker broker) : IClassFixture<SecureBroker>
{
    private static readonly TimeSpan Day = TimeSpan.FromDays(1);

    private CertificateAuthority Authority => broker.Security.Authority;

    private CertificateAuthority Stranger => new(broker.Folder.FullName, TimeProvider.System);

    private TlsOptions Admin => broker.Security.Tls with { CertificateFile = Authority.IssueClient("Admin", Day) };

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_client_certificate_in_any_format_names_the_user()
    {
        TlsOptions pem = Admin;
        using var certificate = X509Certificate2.CreateFromPemFile(pem.CertificateFile!);
        (string pkcs12, string key) = (pem.CertificateFile + ".p12", pem.CertificateFile + ".key");
        File.WriteAllBytes(pkcs12, certificate.Export(X509ContentType.Pkcs12, "pw"));
        File.WriteAllText(key, certificate.GetECDsaPrivateKey()!.ExportEncryptedPkcs8PrivateKeyPem(
            "pw", new PbeParameters(PbeEncryptionAlgorithm.Aes256Cbc, HashAlgorithmName.SHA256, 10)));
        foreach (TlsOptions tls in new[] { pem, pem with { CertificateFile = pkcs12 }, pem with { KeyFile = key } })
        {
            await using BrokerClient client = await ConnectAsync(tls with { KeyPassword = "pw" });
            Assert.Empty(await client.Users.ListAsync(token: Token));
        }

        Assert.Contains("password", await RejectionAsync(pem with { CertificateFile = pkcs12 }));
    }

    [Theory]
    [InlineData("no certificate")]
    [InlineData("has expired")]
    [InlineData("is not trusted")]
    [InlineData("gives no user name")]
    public async Task A_bad_client_certificate_is_reported_on_both_sides(string reason)
    {
        string? file = reason switch
        {
            "has expired" => Authority.IssueClient("old", -Day / 2),
            "is not trusted" => Stranger.IssueClient("admin", Day),
            "gives no user name" => Authority.IssueBroker(9, ["localhost"], Day),
            _ => null,
        };
        Assert.Contains("client certificate", await RejectionAsync(Admin with { CertificateFile = file }));
        await broker.AuditedAsync(reason);
    }

    [Fact]
    public async Task A_client_explains_why_it_cannot_connect()
    {
        Assert.Contains("is not trusted", await RejectionAsync(Admin with { CaFile = Stranger.CertificateFile }));
        Assert.Contains("host name", await RejectionAsync(Admin with { Configure = tls => tls.TargetHost = "other" }));
        Assert.Contains("requires TLS", await RejectionAsync(null));
        await broker.AuditedAsync("plaintext was sent to a TLS port");
        var closed = await Assert.ThrowsAsync<UnreachableException>(
            () => BrokerClient.ConnectAsync(broker.On("open") with { Tls = Admin }, Token));
        Assert.Contains("check that this listener uses TLS", closed.Message);
    }

    [Fact]
    public async Task A_client_certificate_does_not_pass_as_a_broker()
    {
        HostAndPort peer = broker.Cluster[1].Options.PeerAdvertised;
        using var tcp = new TcpClient(peer.Host, peer.Port);
        await using var tls = new SslStream(tcp.GetStream());
        await tls.AuthenticateAsClientAsync(new SslClientAuthenticationOptions
        {
            TargetHost = peer.Host,
            CertificateChainPolicy = Certificates.LoadTrust(Authority.CertificateFile, null),
            ClientCertificateContext = Certificates.LoadIdentity(Authority.IssueClient("broker", Day), null, null),
        }, Token);
        await Assert.ThrowsAnyAsync<IOException>(async () => await tls.ReadExactlyAsync(new byte[1], Token));
        await broker.AuditedAsync("'CN=broker' is not a broker's subject");
    }

    [Fact]
    public async Task A_replaced_certificate_is_served_and_a_corrupt_one_is_ignored()
    {
        string file = Authority.IssueBroker(1, ["127.0.0.1", "renewed"], 7.5 * Day);
        await Eventually.HoldsAsync(() => DaysLeft("mtls").Contains(7));
        File.WriteAllText(file, "-----BEGIN CERT");
        await Task.Delay(1100, Token);

        await using BrokerClient client = await ConnectAsync(Admin with { Configure = t => t.TargetHost = "renewed" });
        Assert.Empty(await client.Users.ListAsync(token: Token));
    }

    [Theory]
    [InlineData("TLS_AES_128_GCM_SHA256,TLS_AES_256_GCM_SHA384", TlsCipherSuite.TLS_AES_128_GCM_SHA256)]
    [InlineData("TLS_AES_256_GCM_SHA384, TLS_AES_128_GCM_SHA256", TlsCipherSuite.TLS_AES_256_GCM_SHA384)]
    [InlineData("TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256", TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256)]
    public async Task The_first_configured_cipher_suite_is_used(string suites, TlsCipherSuite expected)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "The operating system selects the cipher suites.");
        var options = new TestClusterOptions { Brokers = 2, Settings = { ["ssl.cipher.suites"] = suites } };
        await using TestCluster cluster = await TestCluster.StartSecureAsync(options, Token);
        using var client = new TcpClient();
        await client.ConnectAsync(IPEndPoint.Parse(cluster.BootstrapServers.Split(',')[0]), Token);
        await using var tls = new SslStream(client.GetStream());
        await tls.AuthenticateAsClientAsync(
            new SslClientAuthenticationOptions
            {
                TargetHost = "127.0.0.1",
                CertificateChainPolicy = Certificates.LoadTrust(cluster.Security!.Authority.CertificateFile, null),
            },
            Token);

        Assert.Equal(expected, tls.NegotiatedCipherSuite);
    }

    [Theory]
    [InlineData(TlsCipherSuite.TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256, true)]
    [InlineData(TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256, false)]
    public void Cipher_suites_for_another_key_type_are_a_problem(TlsCipherSuite suite, bool isProblem)
    {
        EndpointTlsOptions options = new()
        {
            Keystore = Authority.IssueBroker(8, ["localhost"], Day),
            Rules = PrincipalRules.Parse("DEFAULT")!,
            Protocols = SslProtocols.Tls12,
            CipherSuites = [suite],
        };
        DateTimeOffset now = TimeProvider.System.GetUtcNow();

        var problems = new EndpointCertificates(options, now).Problems(null, null, now);
        Assert.Equal(isProblem, problems.Any(each => each.Kind == "ciphers"));
    }

    [Fact]
    public async Task Http_is_served_over_tls()
    {
        await using HttpServer server = await HttpServer.StartAsync(
            new HostAndPort("127.0.0.1", 0), () => true, broker.Cluster[1].Node, NullLoggerFactory.Instance, Token);
        using var http = new HttpClient(new SocketsHttpHandler
        {
            UseProxy = false,
            SslOptions = { CertificateChainPolicy = Certificates.LoadTrust(Authority.CertificateFile, null) },
        });
        string url = $"://{server.BoundAddress}/health/live";
        Assert.Equal("live\n", await http.GetStringAsync("https" + url, Token));
        await Assert.ThrowsAsync<HttpRequestException>(() => http.GetStringAsync("http" + url, Token));
    }

    [Fact]
    public async Task Probes_need_no_certificate_and_get_no_metrics()
    {
        var options = new TestClusterOptions { Brokers = 1 };
        options.Settings["http.probe.bind"] = "127.0.0.1:0";
        options.Settings["http.ssl.enable"] = "true";
        options.Settings["listener.name.http.ssl.client.auth"] = "required";
        await using TestCluster cluster = await TestCluster.StartSecureAsync(options, Token);
        await using HttpServer? server =
            await HttpServer.StartProbesAsync(cluster[1].Node, NullLoggerFactory.Instance, Token);
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });

        await Eventually.HoldsAsync(() => cluster[1].Node.IsCaughtUp);
        Assert.Equal("ready\n", await http.GetStringAsync($"http://{server!.BoundAddress}/health/ready", Token));
        using HttpResponseMessage metrics = await http.GetAsync($"http://{server.BoundAddress}/metrics", Token);
        Assert.Equal(HttpStatusCode.NotFound, metrics.StatusCode);
        Assert.Contains("at http.bind", await metrics.Content.ReadAsStringAsync(Token));
    }

    private static List<int> DaysLeft(string listener)
    {
        List<int> days = [];
        using var meters = new MeterListener();
        meters.InstrumentPublished = (instrument, self) =>
        {
            if (instrument.Name == "broker.tls.certificate.expiry")
                self.EnableMeasurementEvents(instrument);
        };
        meters.SetMeasurementEventCallback<long>((_, seconds, tags, _) =>
        {
            if (listener.Equals(tags[^1].Value))
                days.Add(TimeSpan.FromSeconds(seconds).Days);
        });
        meters.Start();
        meters.RecordObservableInstruments();
        return days;
    }

    private Task<BrokerClient> ConnectAsync(TlsOptions? tls) =>
        BrokerClient.ConnectAsync(broker.On("mtls") with { Tls = tls, ConnectTimeout = TimeSpan.FromMinutes(1) });

    private async Task<string> RejectionAsync(TlsOptions? tls) =>
        (await Assert.ThrowsAsync<RequestException>(() => ConnectAsync(tls))).Message;
}
