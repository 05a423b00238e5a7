using Broker.Client.Security;
using Broker.Interleaving;
using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Xunit;

namespace Broker.Client.Tests.Connections;

/// <summary>Broker 3 leads at first, and has the first bootstrap address.</summary>
public sealed class ClusterIdentityTests : IDisposable
{
    private static readonly SaslOptions Login =
        new() { Mechanism = SaslMechanism.Plain, Username = "shop", Password = "x" };

    private readonly CancellationTokenSource _deadline = new(TimeSpan.FromSeconds(30));
    private readonly ScriptedNetwork _network = new();
    private readonly LogLines _log = new();
    private readonly ScriptedCluster _own;

    public ClusterIdentityTests() => _own = _network.Start(new("own", 1, 2, 3) { Leaders = [3], Epoch = 9 });

    private CancellationToken Token => _deadline.Token;

    private ClientOptions Options => _network.Options with { LoggerFactory = _log };

    public void Dispose()
    {
        _deadline.Dispose();
        _log.Dispose();
    }

    [Theory]
    [InlineData(4, null)]
    [InlineData(5, null)]
    [InlineData(4, ErrorCode.None)]
    [InlineData(5, ErrorCode.None)]
    [InlineData(4, ErrorCode.SaslAuthenticationFailed)]
    [InlineData(5, ErrorCode.SaslAuthenticationFailed)]
    public async Task A_cluster_that_reuses_an_address_gets_no_records(short version, ErrorCode? login)
    {
        _network.ApiVersionsVersion = version;
        await using BrokerClient client = BrokerClient.Create(Options with { Sasl = login is null ? null : Login });
        await using Producer producer = await StartProducerAsync(client);

        (_own.Hosts, _own.Leaders) = ([1, 2], [1]);
        _network.Start(new("other", 8, 9, 3) { Leaders = [3], Login = login ?? ErrorCode.None });
        await UntilDisconnectedAsync(client);
        await SendAsync(producer);

        Assert.Equal(["own/3", "own/1"], _network.Written);
    }

    [Theory]
    [InlineData(4)]
    [InlineData(5)]
    public async Task Brokers_that_have_swapped_addresses_are_told_apart(short version)
    {
        _network.ApiVersionsVersion = version;
        await using BrokerClient client = BrokerClient.Create(Options);
        await using Producer producer = await StartProducerAsync(client);

        _own.Hosts = [2, 3, 1];
        _network.Start(_own);
        await UntilDisconnectedAsync(client);
        await SendAsync(producer);

        Assert.Equal(["own/3", "own/3"], _network.Written);
    }

    [Fact]
    public async Task A_login_that_a_live_broker_rejects_is_a_final_error()
    {
        await using BrokerClient client = await BrokerClient.ConnectAsync(Options with { Sasl = Login }, Token);
        _own.Login = ErrorCode.SaslAuthenticationFailed;
        await using var pool = client.MetadataCache.CreatePool();

        var error = await Assert.ThrowsAsync<RequestException>(() => pool.GetAsync(ScriptedNetwork.At(1), Token));

        Assert.Equal(ErrorCode.SaslAuthenticationFailed, error.Code);
    }

    [Theory]
    [InlineData("recreated")]
    [InlineData("restored")]
    [InlineData("restored beside silent hosts")]
    public async Task A_successor_is_followed(string kind)
    {
        await using var client = BrokerClient.Create(Options with { ConnectTimeout = TimeSpan.FromSeconds(1) });
        await using Producer producer = await StartProducerAsync(client);

        if (kind == "restored beside silent hosts")
            _network[1].IsSilent = _network[2].IsSilent = true;
        else
            _network.Stop(1, 2);
        _network.Start(kind == "recreated" ? new("next", 1, 2, 3) : new("next", 3) { Topic = _own.Topic });
        await client.MetadataCache.RefreshThroughOutageAsync(null, Token);
        await SendAsync(producer);

        Assert.Equal(["own/3", "next/1"], _network.Written);
        Assert.Single(_log.Containing("Continuing with cluster next"));
    }

    [Fact]
    public async Task A_recovered_cluster_is_recognized_by_its_id()
    {
        ClusterId id = ClusterId.New(new Random(1));
        _network.Start(new(id.ToString(), 1, 2, 3));
        await using BrokerClient client = await BrokerClient.ConnectAsync(Options, Token);
        _network.Stop(1, 2);
        _network.Start(new(ClusterLineage.Successor(id, [new(3)]).ToString(), 3));

        Assert.Single((await client.MetadataCache.RefreshThroughOutageAsync(null, Token)).Brokers);
    }

    [Fact]
    public async Task An_unrelated_cluster_at_one_address_is_followed_only_after_a_long_outage()
    {
        SkippingClock clock = new();
        await using BrokerClient client = await BrokerClient.ConnectAsync(Options with { Clock = clock }, Token);
        _network.Stop(1, 2);
        _network.Start(new("other", 3));

        for (int i = 0; i < 3; i++)
            await Assert.ThrowsAsync<UnreachableException>(() => client.MetadataCache.RefreshAsync(Token));
        clock.Skip(Options.RequestTimeout);

        Assert.Single((await client.MetadataCache.RefreshAsync(Token)).Brokers);
    }

    [Fact]
    public async Task A_pinned_client_waits_for_its_cluster()
    {
        await using BrokerClient client = BrokerClient.Create(Options with { ClusterId = "own" });
        await using Producer producer = await StartProducerAsync(client);

        _network.Start(new("next", 1, 2, 3) { Topic = _own.Topic });
        Task sent = SendAsync(producer);
        for (int i = 0; i < 3; i++)
            await Assert.ThrowsAsync<UnreachableException>(() => client.MetadataCache.RefreshAsync(Token));
        _network.Start(_own);
        await sent;

        Assert.Equal(["own/3", "own/3"], _network.Written);
        Assert.NotEmpty(_log.Containing("misrouted"));
    }

    [Fact]
    public async Task A_wrong_pinned_id_fails_at_once()
    {
        await using BrokerClient client = BrokerClient.Create(Options with { ClusterId = "typo" });

        var error = await Assert.ThrowsAsync<RequestException>(() => StartProducerAsync(client));

        Assert.Contains("belongs to cluster own, but ClusterId is typo", error.Message, StringComparison.Ordinal);
        Assert.Throws<ArgumentException>(() => BrokerClient.Create(Options with { ClusterId = " " }));
    }

    [Fact]
    public void Concurrent_requests_switch_clusters_once() => Interleavings.Explore(seeds: 30, scenario: async run =>
    {
        (ScriptedNetwork network, LogLines log) = (new(), new());
        network.Start(new("own", 1, 2, 3));
        ClientOptions options = network.Options with { Clock = run.Time, LoggerFactory = log };
        await using BrokerClient client = await BrokerClient.ConnectAsync(options, CancellationToken.None);
        network.Start(new("next", 1, 2, 3));

        await Task.WhenAll(run.Start(AskAsync), run.Start(AskAsync), run.Start(AskAsync));

        Assert.Single(log.Containing("Continuing with cluster next"));

        async Task AskAsync() => Assert.Equal(
            "next", (await client.Admin.AskAnyAsync(new MetadataRequest(), CancellationToken.None)).ClusterId);
    });

    /// <summary>Otherwise the send could fail on the old connection, and refresh the metadata first.</summary>
    private async Task UntilDisconnectedAsync(BrokerClient client) => await Record.ExceptionAsync(async () =>
        await (await client.Connections.GetAsync(ScriptedNetwork.At(3), Token))
            .PingAsync(Options.RequestTimeout, Token));

    private async Task<Producer> StartProducerAsync(BrokerClient client)
    {
        Producer producer = client.CreateProducer(new() { CloseTimeout = TimeSpan.FromSeconds(1) });
        await SendAsync(producer);
        return producer;
    }

    private Task<RecordPosition> SendAsync(Producer producer) =>
        producer.SendAsync(new ProducerRecord { Topic = "t", Value = new byte[1] }, Token).WaitAsync(Token);
}
