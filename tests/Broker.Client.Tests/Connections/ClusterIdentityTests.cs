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

    /// <summary>The ancestry of a cluster that was restored from the cluster "own".</summary>
    private static readonly (string, string, int) Restored = ("own", "own", 1);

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
        _network.Start(new("next", 3) { Topic = _own.Topic, Ancestry = Restored });
        await client.MetadataCache.RefreshThroughOutageAsync(null, Token);
        await SendAsync(producer);

        Assert.Equal(["own/3", "next/1"], _network.Written);
        Assert.Single(_log.Containing("Continuing with cluster next"));
    }

    [Theory]
    [InlineData("send")]
    [InlineData("refresh")]
    [InlineData("admin request")]
    public async Task A_producer_id_is_not_used_for_a_new_topic_of_a_successor(string noticedBy)
    {
        ClusterId id = ClusterId.New(new Random(1));
        _network.Start(new($"{id}", 1, 2, 3) { Topic = _own.Topic, Leaders = [3] });
        await using BrokerClient client = BrokerClient.Create(Options);
        await using Producer producer = await StartProducerAsync(client);

        _network.Start(new($"{ClusterLineage.Successor(id, [new(3)])}", 1, 2, 3) { Leaders = [3], ProducerId = 7 });
        await UntilDisconnectedAsync(client);
        if (noticedBy == "refresh")
            await client.MetadataCache.RefreshThroughOutageAsync(null, Token);
        if (noticedBy == "admin request")
            await client.AdminClient.AskAnyAsync(new MetadataRequest(), Token);
        await SendAsync(producer);
        await SendAsync(producer);

        Assert.Equal([(0L, 0), (7L, 0), (7L, 1)], _network.Batches);
    }

    [Fact]
    public async Task A_batch_that_a_restored_cluster_may_have_keeps_its_sequence()
    {
        await using BrokerClient client = BrokerClient.Create(Options);
        await using Producer producer = await StartProducerAsync(client);
        _network[3].On<ProduceRequest>(ApiKey.Produce, _ =>
        {
            _network.Start(new("next", 1, 2, 3) { Topic = _own.Topic, ProducerId = 7, Ancestry = Restored });
            return null;
        });

        await SendAsync(producer);
        await SendAsync(producer);

        Assert.Equal([(0L, 0), (0L, 1), (7L, 0)], _network.Batches);
    }

    [Fact]
    public async Task A_request_that_fails_in_a_live_cluster_does_not_switch_to_its_restored_copy()
    {
        await using BrokerClient client = BrokerClient.Create(Options);
        await client.MetadataCache.RefreshAsync(["t"], Token);
        _network.Start(new("copy", 3) { Topic = _own.Topic, Ancestry = Restored });
        await UntilDisconnectedAsync(client);
        foreach (int host in (int[])[1, 2])
        {
            await client.Connections.GetAsync(ScriptedNetwork.At(host), Token);
            _network[host].On<InitProducerIdRequest>(ApiKey.InitProducerId, _ => throw new IOException("reset"));
        }

        await Assert.ThrowsAsync<UnreachableException>(
            () => client.MetadataCache.AskAnyAsync(new InitProducerIdRequest(), Token));

        Assert.Empty(_log.Containing("Continuing with cluster"));
    }

    [Fact]
    public async Task A_broker_that_has_no_cluster_id_yet_is_not_another_cluster()
    {
        foreach (int host in _own.Hosts)
            _network[host].On<MetadataRequest>(ApiKey.Metadata, _ => new MetadataResponse { ClusterId = null });
        await using BrokerClient client = BrokerClient.Create(Options with { ClusterId = "own" });

        await Assert.ThrowsAsync<UnreachableException>(() => client.MetadataCache.RefreshAsync(Token));
    }

    [Fact]
    public async Task An_admin_change_works_through_a_port_forward_to_another_broker()
    {
        int deletions = 0;
        _network[2].On<DeleteTopicsRequest>(ApiKey.DeleteTopics, _ =>
        {
            deletions++;
            return new DeleteTopicsResponse { Responses = { new() { Name = "gone" } } };
        });
        await using BrokerClient client = BrokerClient.Create(Options with
        {
            WaitThroughOutage = false,
            OpenTunnel = (address, token) => Options.OpenTunnel!(ScriptedNetwork.At(address.Port == 1 ? 2 : 9), token),
        });

        await client.Admin.DeleteTopicAsync("gone", force: true, Token);

        Assert.Equal(1, deletions);
    }

    [Fact]
    public async Task A_slow_idle_connection_is_kept_if_the_broker_refuses_a_new_one()
    {
        SkippingClock clock = new();
        await using BrokerClient client = BrokerClient.Create(Options with { Clock = clock, Sasl = Login });
        var first = await client.Connections.GetAsync(ScriptedNetwork.At(3), Token);
        int requests = 0;
        _network[3].Waits = _ => ++requests == 1;
        _own.Login = ErrorCode.SaslAuthenticationFailed;
        clock.Skip(TimeSpan.FromMinutes(1));

        Assert.Same(first, await client.Connections.GetAsync(ScriptedNetwork.At(3), Token));
        Assert.True(requests > 2);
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

    [Theory]
    [InlineData(1)]
    [InlineData(1, 2, 3)]
    public async Task A_cluster_with_other_data_is_never_followed(params int[] hosts)
    {
        SkippingClock clock = new();
        await using BrokerClient client = await BrokerClient.ConnectAsync(Options with { Clock = clock }, Token);
        _network.Stop(1, 2, 3);
        _network.Start(new("other", hosts));

        for (int i = 0; i < 4; i++, clock.Skip(TimeSpan.FromHours(1)))
            await Assert.ThrowsAsync<UnreachableException>(() => client.MetadataCache.RefreshAsync(Token));

        Assert.NotEmpty(_log.Containing("if it has replaced that cluster, restart the client"));
    }

    [Fact]
    public async Task A_pinned_client_waits_for_its_cluster()
    {
        await using BrokerClient client = BrokerClient.Create(Options with { ClusterId = "own" });
        await using Producer producer = await StartProducerAsync(client);

        _network.Start(new("next", 1, 2, 3) { Topic = _own.Topic, Ancestry = Restored });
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

        Assert.Contains("belongs to cluster own, but ClusterId is 'typo'", error.Message, StringComparison.Ordinal);
        Assert.Throws<ArgumentException>(() => BrokerClient.Create(Options with { ClusterId = " " }));
    }

    [Fact]
    public void Concurrent_requests_switch_clusters_once() => Interleavings.Explore(seeds: 30, scenario: async run =>
    {
        (ScriptedNetwork network, LogLines log) = (new(), new());
        ScriptedCluster own = network.Start(new("own", 1, 2, 3));
        ClientOptions options = network.Options with { Clock = run.Time, LoggerFactory = log };
        await using BrokerClient client = await BrokerClient.ConnectAsync(options, CancellationToken.None);
        await client.MetadataCache.RefreshAsync(["t"], CancellationToken.None);
        network.Start(new("next", 1, 2, 3) { Topic = own.Topic, Ancestry = Restored });

        await Task.WhenAll(run.Start(AskAsync), run.Start(AskAsync), run.Start(AskAsync));

        Assert.Single(log.Containing("Continuing with cluster next"));

        async Task AskAsync() => Assert.Equal(
            "next", (await client.AdminClient.AskAnyAsync(new MetadataRequest(), CancellationToken.None)).ClusterId);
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
