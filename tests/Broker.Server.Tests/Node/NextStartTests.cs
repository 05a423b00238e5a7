using System.Net;
using System.Net.Sockets;
using Broker.Protocol.Admin.Health;
using Broker.Server.Configuration;
using Broker.Server.Node;
using Broker.Server.Security;
using Broker.Server.Services;
using Broker.Server.Tests.Security.Tls;
using Broker.Testing;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Xunit;
using static Broker.Server.Tests.Security.Tls.TestCertificates;

namespace Broker.Server.Tests.Node;

public sealed class NextStartTests : IDisposable
{
    private const string Subject = "CN=broker";

    private readonly TestCertificates _certificates = new();
    private readonly FakeTimeProvider _time = new(Now);
    private readonly Dictionary<string, string> _settings;
    private readonly FakeFiles _files;

    public NextStartTests()
    {
        File.WriteAllText(Password, "a-long-first-password");
        _settings = new()
        {
            ["broker.id"] = "1",
            ["data.dir"] = $"{_certificates.Folder}/data",
            ["metadata.voters"] = "1@broker.test:9192",
            ["peer.bind"] = "127.0.0.1:0",
            ["peer.advertised"] = "broker.test:9192",
            ["listeners.client.bind"] = "127.0.0.1:0",
            ["listeners.client.advertised"] = "broker.test:9092",
            ["listener.security.protocol.map"] = "client:SASL_SSL",
            ["sasl.bootstrap.user"] = "admin",
            ["sasl.bootstrap.password.file"] = Password,
            ["security.inter.broker.protocol"] = "SSL",
            ["ssl.keystore.location"] = _certificates.Write("keystore", Issue(Subject, _certificates.Root)),
            ["ssl.truststore.location"] = _certificates.Write("ca", _certificates.Root),
        };
        _files = new(() => BrokerOptionsLoader.Load("", "{}", [], [.. _settings.Select(e => $"--{e.Key}={e.Value}")]));
    }

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private string Password => $"{_certificates.Folder}/password";

    public void Dispose() => _certificates.Dispose();

    [Fact]
    public async Task A_renewal_is_no_obstacle_and_only_a_changed_setting_needs_a_restart()
    {
        NextStart start = Start();
        _certificates.Write("keystore", Issue(Subject, _certificates.Root, to: 50));
        _settings["num.partitions"] = "7";
        _settings["metadata.voters"] += ",2@b.test:9192,3@c.test:9192";
        _time.Advance(TimeSpan.FromSeconds(1));

        StartReport report = await start.CheckAsync(Token);

        Assert.Empty(report.Obstacles);
        Assert.Equal(["num.partitions"], report.Changes);
        Assert.Equal(Now.AddDays(50), report.CertificateExpiry);
    }

    [Theory]
    [InlineData("lacks the extended key usage clientAuth")]
    [InlineData("expect the subject")]
    [InlineData("is not trusted")]
    [InlineData("has expired")]
    [InlineData("/keystore")]
    [InlineData("/password")]
    [InlineData("configuration is invalid")]
    [InlineData("http.bind: cannot bind")]
    public async Task It_finds_what_would_fail_the_next_start(string cause)
    {
        NextStart start = Start();
        using TcpListener other = new(IPAddress.Loopback, 0);
        other.Start();
        Action change = cause switch
        {
            "lacks the extended key usage clientAuth" => () =>
                _certificates.Write("keystore", Issue(Subject, _certificates.Root, usage: "1.3.6.1.5.5.7.3.1")),
            "expect the subject" => () => _certificates.Write("keystore", Issue("CN=other", _certificates.Root)),
            "is not trusted" => () => _settings["ssl.keystore.location"] =
                _certificates.Write("elsewhere", Issue(Subject, _certificates.Intermediate)),
            "has expired" => () => _time.Advance(TimeSpan.FromDays(101)),
            "/keystore" or "/password" => () => File.Delete(_certificates.Folder + cause),
            "configuration is invalid" => () => _settings["misplaced-secret"] = "1",
            _ => () => _settings["http.bind"] = $"{other.LocalEndpoint}",
        };
        change();

        string obstacle = Assert.Single((await start.CheckAsync(Token)).Obstacles);

        Assert.StartsWith("broker 1 could not start again: ", obstacle);
        Assert.Contains(cause, obstacle);
        Assert.DoesNotContain("misplaced-secret", obstacle);
    }

    [Fact]
    public async Task The_running_brokers_port_and_a_problem_that_clients_tolerate_are_no_obstacles()
    {
        using TcpListener own = new(IPAddress.Loopback, 0);
        own.Start();
        _settings["listeners.client.bind"] = $"{own.LocalEndpoint}";
        _settings["listeners.client.advertised"] = "not-in-the-certificate.test:9092";

        Assert.Empty((await Start().CheckAsync(Token)).Obstacles);
    }

    [Fact]
    public async Task The_settings_of_another_release_do_not_block_its_upgrade()
    {
        NextStart start = Start();
        (_settings["from.the.next.release"], _files.IsExecutableReplaced) = ("1", true);
        Assert.Empty((await start.CheckAsync(Token)).Obstacles);

        File.Delete(Password);
        Assert.Single((await start.CheckAsync(Token)).Obstacles);
    }

    [Fact]
    public async Task A_hung_disk_is_an_obstacle_and_blocks_one_thread()
    {
        NextStart start = Start();
        _files.IsHung = true;

        Task<StartReport[]> checks = Task.WhenAll(start.CheckAsync(Token), start.CheckAsync(Token));
        _time.Advance(TimeSpan.FromMinutes(1));

        Assert.All(await checks, report => Assert.Contains("were not read", Assert.Single(report.Obstacles)));
        Assert.Equal(1, _files.Reads);
    }

    [Fact]
    [Trait("Tier", "Default")]
    public async Task Every_broker_refuses_to_stop_one_that_could_not_start()
    {
        FakeFiles unreadable = new(() => throw new IOException());
        await using TestCluster cluster = await TestCluster.StartAsync(
            new TestClusterOptions
            {
                ConfigureEnvironment = (id, given) => id == 2 ? given with { StartFiles = unreadable } : given,
            },
            Token);
        CallContext call = new(Principal.Anonymous, "127.0.0.1", "", BrokerAddresses.TunnelListener, Token);

        foreach ((int entry, int stopping) in ((int, int)[])[(1, 2), (2, 2), (2, 3)])
        {
            CanStopResponse response = await cluster[entry].Node.Services!.Admin
                .RunAsync(call, HealthOperations.CanStop, new([new(stopping)]));
            Assert.Equal(stopping == 2, response.Blockers.Any(each => each.Reason.Contains("could not start again")));
        }
    }

    private NextStart Start()
    {
        BrokerOptions options = _files.LoadOptions();
        BrokerEnvironment environment =
            BrokerEnvironment.Real(_time, new Random(1), NullLoggerFactory.Instance) with { StartFiles = _files };
        return new(options, new NodeSecurity(options, environment, () => null!), environment);
    }

    private sealed class FakeFiles(Func<BrokerOptions> load) : IStartFiles
    {
        public bool IsExecutableReplaced { get; set; }

        public bool IsHung { get; set; }

        public int Reads { get; private set; }

        public Task<T> RunAsync<T>(Func<T> read)
        {
            Reads++;
            return IsHung ? new TaskCompletionSource<T>().Task : Task.FromResult(read());
        }

        public BrokerOptions LoadOptions() => load();

        public IEnumerable<string> FindChanged() => [];

        public InstalledBundle? ReadBundle() => null;
    }
}
