using System.Collections.Concurrent;
using System.Net.Http.Headers;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Broker.Client;
using Broker.Metadata;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.SchemaRegistry.Tests.Support;
using Broker.SchemaRegistry.Tests.Validation;
using Broker.Schemas;
using Broker.Server.Partitions;
using Broker.Server.Routing;
using Broker.Testing;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using static Broker.SchemaRegistry.Tests.Support.Samples;
using TopicSettings = Broker.Client.TopicSettings;

namespace Broker.SchemaRegistry.Tests;

/// <summary>The registry in real clusters.</summary>
public sealed class BrokerRegistryTests
{
    private static readonly TopicSettings Validated = new()
    {
        Partitions = 1,
        Configs = new Dictionary<string, string?> { ["broker.value.schema.validation"] = "id" },
    };

    [Fact]
    public async Task Every_broker_serves_every_registration_through_a_kill_and_a_power_cut()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(3, Token);
        await using (BrokerClient client = await cluster.ConnectAsync(Token))
        {
            Assert.Equal(
                cluster.Brokers.Select(each => each.SchemaRegistryUrl),
                await client.Admin.FindSchemaRegistriesAsync(Token));
            using var rest = new RestClient(cluster[1].SchemaRegistryUrl);
            Assert.Equal("[]", await rest.TextAsync("GET /subjects"));
            Assert.Empty(await client.Admin.ListTopicsAsync(Token));
        }

        List<int> ids = [.. await RegisterAsync([.. cluster.Brokers], "A")];
        TestBroker leader = await cluster.WaitForLeaderAsync(InternalTopics.Schemas, 0, Token);
        Task<int[]> inFlight = RegisterAsync([.. cluster.Brokers.Except([leader])], "B");
        await leader.KillAsync();
        ids.AddRange(await inFlight);
        await cluster.CutPowerAsync();
        await cluster.HealAsync(Token);
        ids.AddRange(await RegisterAsync([.. cluster.Brokers], "C"));

        Assert.Equal(Enumerable.Range(1, 36), ids.Order());

        static Task<int[]> RegisterAsync(TestBroker[] brokers, string prefix) =>
            Task.WhenAll(Enumerable.Range(0, 12).Select(async i =>
            {
                using var writer = new RestClient(brokers[i % brokers.Length].SchemaRegistryUrl);
                using var reader = new RestClient(brokers[(i + 1) % brokers.Length].SchemaRegistryUrl);
                int id = await writer.RegisterAsync($"{prefix}{i}", AvroOf($"{prefix}{i}"));
                Assert.Equal(AvroOf($"{prefix}{i}"), await reader.TextAsync($"GET /schemas/ids/{id}/schema"));
                return id;
            }));
    }

    [Fact]
    public async Task A_deleted_id_is_not_reused_after_compaction_has_removed_its_records()
    {
        var options = new TestClusterOptions { Brokers = 1, Settings = { ["log.cleaner.backoff.ms"] = "100" } };
        await using TestCluster cluster = await TestCluster.StartAsync(options, Token);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        using var rest = new RestClient(cluster[1].SchemaRegistryUrl);
        await rest.RegisterAsync("kept", AvroOf("Kept"));
        Assert.Equal(2, await rest.RegisterAsync("gone", AvroOf("Gone")));
        await rest.TextAsync("DELETE /subjects/gone");
        await rest.TextAsync("DELETE /subjects/gone?permanent=true");
        await client.Admin.AlterTopicConfigsAsync(
            InternalTopics.Schemas,
            new Dictionary<string, string?>
            {
                ["segment.ms"] = "1",
                ["delete.retention.ms"] = "0",
                ["min.cleanable.dirty.ratio"] = "0",
            },
            [],
            Token);

        using var timeout = new CancellationTokenSource(cluster.Options.Timeout);
        for (int round = 0; await HasTombstonesAsync(); round++)
        {
            await rest.TextAsync("PUT /config", $$"""{"normalize":{{(round % 2 == 0 ? "true" : "false")}} }""");
            await Task.Delay(50, timeout.Token);
        }

        await cluster[1].RestartAsync(Token);
        using var restarted = new RestClient(cluster[1].SchemaRegistryUrl);
        Assert.Equal(3, await restarted.RegisterAsync("gone", AvroOf("Gone")));
        Assert.Equal(AvroOf("Kept"), await restarted.TextAsync("GET /schemas/ids/1/schema"));

        async Task<bool> HasTombstonesAsync()
        {
            using ICallerSession session = cluster[1].Node.Host!.Router.Open(RegistryBench.Caller, default);
            FetchResult page = await session.ReadAsync(
                (await session.ResolveAsync(InternalTopics.Schemas, AclOperation.Read)).Value!, [new(0, 0)],
                new FetchOptions(1000, TimeSpan.Zero) { SkipsDeleted = true }, Token);
            return page.Records.Count == 0 || page.Records.Any(record => record.Value is null);
        }
    }

    [Fact]
    public async Task A_broker_without_the_listener_validates_and_keeps_the_order_of_batches_that_wait()
    {
        var options = new TestClusterOptions { Brokers = 1, Settings = { ["schema.registry.bind"] = "" } };
        await using TestCluster cluster = await TestCluster.StartAsync(options, Token);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        Assert.Empty(await client.Admin.FindSchemaRegistriesAsync(Token));
        await cluster.CreateTopicAsync("orders", Validated, Token);

        // Id 2 is unknown, so its batches wait for the log. The others must not overtake them.
        await cluster[1].Node.Extensions!.Find<BrokerRegistry>()!.Service!
            .RegisterAsync(RegistryBench.Caller, "orders-value", Record("R"));
        ProduceOutcome[] outcomes = await Task.WhenAll(Enumerable.Range(0, 30).Select(i =>
            SchemaValidatorTests.ProduceAsync(
                cluster[1], "orders", [(null, i % 3 == 2 ? null : WireFormat.Frame(1 + (i % 3), []))])));

        Assert.Equal(
            Enumerable.Range(0, 20).Select(offset => (long)offset),
            outcomes.Where((_, i) => i % 3 != 1).Select(outcome => outcome.BaseOffset.Value));
        Assert.Equal(10, outcomes.Count(outcome => outcome.Fault == PartitionFault.InvalidRecord));
    }

    [Fact]
    public async Task Clients_cannot_create_write_or_delete_the_log()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(1, Token);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        using var rest = new RestClient(cluster[1].SchemaRegistryUrl);

        await RefusedAsync(
            ErrorCode.InvalidTopicException, () => client.Admin.CreateTopicAsync(InternalTopics.Schemas, new(), Token));

        Assert.Equal(1, await rest.RegisterAsync("s", AvroOf("R")));
        await using Producer producer = client.CreateProducer();
        var record = new ProducerRecord { Topic = InternalTopics.Schemas, Key = new byte[1], Value = new byte[1] };
        await RefusedAsync(ErrorCode.InvalidTopicException, () => producer.SendAsync(record, Token));
        await RefusedAsync(
            ErrorCode.InvalidTopicException, () => client.Admin.DeleteTopicAsync(InternalTopics.Schemas, Token));

        static async Task RefusedAsync(ErrorCode code, Func<Task> call) =>
            Assert.Equal(code, (await Assert.ThrowsAsync<RequestException>(call)).Code);
    }

    [Fact]
    public async Task Over_TLS_users_get_what_their_subject_ACLs_allow_and_changes_are_audited()
    {
        var audit = new AuditLines();
        var options = new TestClusterOptions { Brokers = 1, Loggers = audit };
        options.Settings["http.ssl.enable"] = "true";
        await using TestCluster cluster = await TestCluster.StartSecureAsync(options, Token);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await client.Users.SetPasswordAsync("alice", "secret", token: Token);
        await client.Acls.CreateAsync(
            [
                new("User:alice", AclOperation.All, AclResourceType.Topic, "*"),
                new("User:alice", AclOperation.Read, AclResourceType.Topic, "subject:shared"),
                new("User:alice", AclOperation.Write, AclResourceType.Topic, "subject:alice-")
                {
                    PatternType = AclPatternType.Prefixed,
                },
            ],
            Token);
        using X509Certificate2 ca = X509CertificateLoader.LoadCertificateFromFile(cluster.Security!.Tls.CaFile!);
        using RestClient admin = Connect("admin", cluster.Security.Admin.Password), alice = Connect("alice", "secret");
        using RestClient anonymous = Connect(null, null), impostor = Connect("alice", "wrong");
        int hidden = await admin.RegisterAsync("hidden", AvroOf("Hidden"));
        int shared = await admin.RegisterAsync("shared", AvroOf("Shared"));

        await anonymous.RefusedAsync(40101, "GET /subjects");
        await impostor.RefusedAsync(40101, "GET /subjects");
        await alice.RegisterAsync("alice-value", AvroOf("Own"));
        await alice.TextAsync($"GET /schemas/ids/{shared}");
        Assert.Equal("""["alice-value","shared"]""", await alice.TextAsync("GET /subjects"));
        Assert.Single((await alice.JsonAsync("GET /schemas")).AsArray());
        foreach (string line in new[]
        {
            $"GET /schemas/ids/{hidden}", $"GET /schemas/ids/{hidden}/subjects", "GET /subjects/hidden/versions",
            "GET /subjects/hidden/versions/1", "GET /subjects/absent/versions/1", "POST /subjects/hidden",
            "POST /compatibility/subjects/hidden/versions", "POST /subjects/shared/versions", "DELETE /subjects/shared",
            "DELETE /subjects/alice-value/versions/1", "GET /config/hidden", "PUT /config/alice-value", "PUT /mode",
        })
        {
            await alice.RefusedAsync(40301, line, """{"schema":"\"int\"","compatibility":"NONE","mode":"READONLY"}""");
        }

        const string Peek =
            """{"schema":"[\"Hidden\"]","references":[{"name":"Hidden","subject":"hidden","version":1}]}""";
        await alice.RefusedAsync(40301, "POST /subjects/alice-peek/versions", Peek);
        await admin.TextAsync("PUT /config/shared", """{"compatibility":"NONE"}""");
        await admin.TextAsync("POST /subjects/shared/versions", Peek);
        Assert.DoesNotContain("fields", await alice.TextAsync("GET /subjects/shared/versions/2?format=resolved"));
        Assert.Contains("fields", await admin.TextAsync("GET /subjects/shared/versions/2?format=resolved"));
        Assert.Contains(audit.Lines, line => line.Contains("RegisterSchema\" resource=\"Subject:alice-value"));
        Assert.Contains(audit.Lines, line => line.Contains("operation=\"Delete\" resource=\"Subject:shared\""));

        RestClient Connect(string? user, string? password)
        {
            var handler = new SocketsHttpHandler { UseProxy = false };
            handler.SslOptions.CertificateChainPolicy = new X509ChainPolicy
            {
                TrustMode = X509ChainTrustMode.CustomRootTrust,
                RevocationMode = X509RevocationMode.NoCheck,
                CustomTrustStore = { ca },
            };
            var rest = new RestClient(cluster[1].SchemaRegistryUrl, handler);
            string credentials = Convert.ToBase64String(Encoding.UTF8.GetBytes($"{user}:{password}"));
            if (user is not null)
                rest.Http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Basic", credentials);
            return rest;
        }
    }

    private sealed class AuditLines : ILoggerFactory, ILogger
    {
        public ConcurrentQueue<string> Lines { get; } = [];

        public ILogger CreateLogger(string categoryName) => categoryName == "Broker.Audit" ? this : NullLogger.Instance;

        public void AddProvider(ILoggerProvider provider)
        {
        }

        public bool IsEnabled(LogLevel logLevel) => true;

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception,
            Func<TState, Exception?, string> formatter) => Lines.Enqueue(formatter(state, exception));

        public void Dispose()
        {
        }
    }
}
