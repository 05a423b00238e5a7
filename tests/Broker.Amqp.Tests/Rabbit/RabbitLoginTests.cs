using System.Buffers.Text;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Broker.Amqp.Rabbit;
using Broker.Client;
using Broker.Model.Acls;
using Broker.Testing;
using static Broker.Amqp.Tests.Rabbit.RawClient;

namespace Broker.Amqp.Tests.Rabbit;

/// <summary>How AMQP 0-9-1 connections begin and end, each case with a broker of its own.</summary>
public sealed class RabbitLoginTests : IAsyncDisposable
{
    private const string Protocol = "amqp.security.protocol";
    private const string Mechanisms = "listener.name.amqp.sasl.enabled.mechanisms";

    private readonly List<RawClient> _clients = [];
    private readonly string _keysFile = Path.GetTempFileName();
    private TestCluster _cluster = null!;

    private int Port => _cluster[1].AmqpUrl.Port;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Passwords_work_over_TLS_until_the_user_is_deleted()
    {
        await StartAsync((Protocol, "SASL_SSL"), (Mechanisms, "SCRAM-SHA-256"));
        await using BrokerClient admin = await _cluster.ConnectAsync(Token);
        await admin.Users.SetPasswordAsync("alice", "correct-horse", token: Token);
        string table = Encoding.UTF8.GetString(
            Encode(new Table { ["LOGIN"] = "alice", ["PASSWORD"] = "correct-horse" }).AsSpan(4));

        foreach (string wrong in (string[])["\0guest\0guest", "\0alice\0", "admin\0alice\0correct-horse", "alice"])
            Assert.Equal(403, (await (await DialTlsAsync()).LogInAsync("PLAIN", wrong)).Code);
        foreach (string mechanism in (string[])["EXTERNAL", "ANONYMOUS", "AMQPLAIN"])
            Assert.Equal(403, (await (await DialTlsAsync()).LogInAsync(mechanism, "")).Code);
        RawClient alice = await DialTlsAsync();
        Assert.Equal(Method.ConnectionTune, (await alice.LogInAsync("AMQPLAIN", table)).Method);
        await alice.OpenAsync();
        Assert.Equal("ChannelClose 403 QueueDeclare", $"{await alice.DeclareAsync("jobs")}");
        await admin.Users.DeleteAsync("alice", Token);

        Assert.Equal("ConnectionClose 320 None", $"{await alice.ReadAsync()}");
    }

    [Fact]
    public async Task A_certificate_names_the_user()
    {
        await StartAsync(
            (Protocol, "SSL"), ("listener.name.amqp.ssl.client.auth", "required"),
            ("listener.name.amqp.ssl.principal.mapping.rules", "RULE:.*CN=([^,]+).*/$1/"));
        string file = _cluster.Security!.Authority.IssueClient("admin", TimeSpan.FromDays(1));
        using var certificate = X509Certificate2.CreateFromPemFile(file);
        RawClient external = await DialTlsAsync(certificate), guest = await DialTlsAsync(certificate);
        await external.LogInAsync("EXTERNAL", "");
        await guest.LogInAsync();

        foreach (RawClient client in (RawClient[])[external, guest])
        {
            await client.OpenAsync();
            await client.PublishAsync("amq.direct", "", [], Encode((short)0x10, "admin"), bits: 1);
            Assert.Equal(Method.BasicReturn, (await client.ReadAsync()).Method);
            await client.PublishAsync("amq.direct", "", [], Encode((short)0x10, "guest"));
            Assert.Equal("ChannelClose 406 BasicPublish", $"{await client.ReadAsync()}");
        }
    }

    [Fact]
    public async Task A_token_is_a_password_that_only_the_same_user_can_renew()
    {
        using var key = RSA.Create(2048);
        string modulus = Base64Url.EncodeToString(key.ExportParameters(false).Modulus);
        await File.WriteAllTextAsync(
            _keysFile, $$"""{"keys":[{"kty":"RSA","kid":"k","e":"AQAB","n":"{{modulus}}"}]}""", Token);
        await StartAsync(
            (Protocol, "SASL_PLAINTEXT"), (Mechanisms, "SCRAM-SHA-256,OAUTHBEARER"),
            ("sasl.oauthbearer.expected.issuer", "tests"), ("sasl.oauthbearer.expected.audience", "broker"),
            ("sasl.oauthbearer.jwks.endpoint.url", new Uri(_keysFile).AbsoluteUri),
            ("sasl.oauthbearer.roles.claim.name", "roles"));

        // Without TLS, SCRAM does not permit a password in the clear.
        string password = $"\0admin\0{_cluster.Security!.Admin.Password}";
        Assert.Equal(403, (await (await DialAsync()).LogInAsync("PLAIN", password)).Code);
        Assert.Equal(403, (await (await DialAsync()).LogInAsync("PLAIN", $"\0\0{Issue("app")[..^8]}")).Code);
        Assert.Equal(Method.ConnectionUpdateSecretOk, (await RenewAsync(Issue("app"))).Method);
        Assert.Equal(530, (await RenewAsync(Issue("admin"))).Code);
        Assert.Equal(530, (await RenewAsync("nonsense")).Code);
        Assert.Equal(320, (await RenewAsync(Issue("app", role: "reader"))).Code);

        async Task<Reply> RenewAsync(string secret)
        {
            RawClient client = await DialAsync();
            Assert.Equal(Method.ConnectionTune, (await client.LogInAsync("PLAIN", $"\0\0{Issue("app")}")).Method);
            await client.OpenAsync();
            return await client.CallAsync(Method.ConnectionUpdateSecret, Encoding.UTF8.GetBytes(secret), "refresh");
        }

        string Issue(string user, string role = "writer")
        {
            long expiry = DateTimeOffset.UtcNow.AddHours(1).ToUnixTimeSeconds();
            string claims = $$"""{"iss":"tests","aud":"broker","sub":"{{user}}","roles":["{{role}}"],"exp":""";
            string signed = Base64Url.EncodeToString("""{"alg":"RS256","kid":"k"}"""u8) + "."
                + Base64Url.EncodeToString(Encoding.UTF8.GetBytes($"{claims}{expiry}}}"));
            return signed + "." + Base64Url.EncodeToString(
                key.SignData(Encoding.UTF8.GetBytes(signed), HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1));
        }
    }

    [Fact]
    public async Task The_transient_queues_of_one_user_leave_memory_for_another()
    {
        await StartAsync((Protocol, "SASL_PLAINTEXT"), (Mechanisms, "PLAIN"));
        await using BrokerClient admin = await _cluster.ConnectAsync(Token);
        await admin.Acls.CreateAsync([new("User:*", AclOperation.All, AclResourceType.Topic, "*")], Token);
        RawClient greedy = await LogInAsync("greedy"), other = await LogInAsync("other");
        SpillFailure.Inject(_cluster[1]);

        foreach (int size in (int[])[500_000, 50_000])
        {
            for (int queues = 0; await FitsNewQueueAsync(greedy, size); queues++)
                Assert.InRange(queues, 0, 20);
        }

        Assert.True(await FitsNewQueueAsync(other, 250_000));

        async Task<RawClient> LogInAsync(string user)
        {
            await admin.Users.SetPasswordAsync(user, "correct-horse", token: Token);
            RawClient client = await DialAsync();
            await client.LogInAsync("PLAIN", $"\0{user}\0correct-horse");
            await client.OpenAsync();
            await client.CallAsync(Method.ConfirmSelect, NoBits);
            return client;
        }

        static async Task<bool> FitsNewQueueAsync(RawClient client, int size)
        {
            string queue = $"{Guid.NewGuid()}";
            Assert.Equal(Method.QueueDeclareOk, (await client.DeclareAsync(queue, bits: 4)).Method);
            await client.PublishAsync("", queue, new byte[size]);
            return (await client.ReadAsync()).Method == Method.BasicAck;
        }
    }

    [Fact]
    public async Task A_controlled_shutdown_closes_connections_and_requeues_their_messages()
    {
        await StartAsync();
        using RawClient before = await ConnectAsync(Port);
        await before.DeclareAsync("jobs");
        await before.ConsumeAsync("jobs");
        await before.PublishAsync("", "jobs", [1]);
        await before.ReadAsync();

        Task<Reply> closed = before.ReadAsync();
        await _cluster[1].RestartAsync(Token);
        using RawClient after = await ConnectAsync(Port);
        await after.ConsumeAsync("jobs");

        Assert.Equal("ConnectionClose 320 None", $"{await closed}");
        Assert.Equal(Encode("c", 1L, (byte)1, "", "jobs"), (await after.ReadAsync()).Fields);
    }

    public async ValueTask DisposeAsync()
    {
        _clients.ForEach(client => client.Dispose());
        File.Delete(_keysFile);
        await _cluster.DisposeAsync();
    }

    private async Task StartAsync(params (string Key, string Value)[] settings)
    {
        TestClusterOptions options = new()
        {
            Brokers = 1,
            Settings = { ["amqp.bind"] = "127.0.0.1:0" },
            ConfigureEnvironment = (_, environment) => environment with { Limits = new(128 << 20, 4096) },
        };
        Array.ForEach(settings, each => options.Settings[each.Key] = each.Value);
        _cluster = await (options.Settings.ContainsKey(Protocol)
            ? TestCluster.StartSecureAsync(options, Token)
            : TestCluster.StartAsync(options, Token));
    }

    private async Task<RawClient> DialAsync()
    {
        _clients.Add(await RawClient.DialAsync(Port));
        return _clients[^1];
    }

    private async Task<RawClient> DialTlsAsync(X509Certificate2? certificate = null)
    {
        RawClient client = await DialAsync();
        using X509Certificate2 authority =
            X509CertificateLoader.LoadCertificateFromFile(_cluster.Security!.Authority.CertificateFile);
        var tls = new SslStream(client.Stream, false, (_, presented, _, _) => presented?.Issuer == authority.Subject);
        await tls.AuthenticateAsClientAsync(
            new() { TargetHost = "localhost", ClientCertificates = certificate is null ? null : [certificate] }, Token);
        client.Stream = tls;
        return client;
    }
}
