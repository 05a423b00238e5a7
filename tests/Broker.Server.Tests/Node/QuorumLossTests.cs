using System.Net.Sockets;
using Broker.Client;
using Broker.Metadata;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Server.Controller;
using Broker.Testing;
using Xunit;
using static Broker.Server.Tests.Node.NodeCluster;

namespace Broker.Server.Tests.Node;

/// <summary>On the real metadata quorum and sockets. The simulator's transcripts have the other cases.</summary>
[Trait("Tier", "Default")]
public sealed class QuorumLossTests
{
    private static readonly TestClusterOptions Options = new()
    {
        Brokers = 5,
        Settings = { ["broker.session.timeout.ms"] = "2000" },
    };

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Restarted_brokers_serve_without_the_quorum_and_rejoin_it_from_a_peers_image()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(Options, Token);
        await CreateAsync(cluster, "orders", 3, 4, 5);
        TopicId deleted = await CreateAsync(cluster, "deleted", 3, 4, 5);
        await UntilReservedAsync(cluster);
        await cluster[5].StopAsync();
        await cluster[4].Node.Services!.Controller.DeleteTopicsAsync([deleted], Options.Timeout, Token);

        await Task.WhenAll(cluster[1].KillAsync(), cluster[2].KillAsync(), cluster[3].KillAsync());
        await cluster[4].StopAsync();
        cluster[4].Start();
        cluster[5].Start();
        await Task.WhenAll(cluster[4].Node.Ready, cluster[5].Node.Ready).WaitAsync(Options.Timeout, Token);

        Assert.Equal(["orders"], cluster[5].Node.Cluster!.Image.Topics.Keys);
        Assert.Contains(cluster[5].Node.Services!.Health.Current(), each => each.Kind == "quorum_lost");
        Assert.Equal(0, await SendAsync(cluster, "orders"));

        // Broker 5 votes again, with an image that is ahead of its own log.
        await cluster.HealAsync(Token);
        await CreateAsync(cluster, "later", 5);
        Assert.Equal((1, 0), (await SendAsync(cluster, "orders"), await SendAsync(cluster, "later")));
        await UntilAsync(
            () => cluster.Brokers.Select(each => ImageHash.Of(each.Node.Cluster!.Image)).Distinct().Count() == 1,
            "all images are equal");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_broker_refuses_clients_from_its_staleness_limit_until_it_reaches_the_quorum(bool isDefault)
    {
        var options = new TestClusterOptions { Settings = { ["broker.session.timeout.ms"] = "2000" } };
        if (!isDefault)
            options.Settings["metadata.max.staleness.ms"] = "4000";
        await using TestCluster cluster = await TestCluster.StartAsync(options, Token);
        await CreateAsync(cluster, "single", 3);
        await cluster[1].Node.Services!.Controller.AlterAccessAsync(
            new([new("User:a", AclOperation.Read, AclResourceType.Topic, "t")], [], []), Options.Timeout, Token);

        await cluster[3].IsolateAsync();
        if (isDefault)
        {
            await UntilAsync(() => cluster[3].Node.Cluster!.BeyondSplit.Count == 2, "broker 3 is cut off");
            await cluster.AdvanceAsync(TimeSpan.FromHours(25), Token);
        }

        await UntilAsync(() => !cluster[3].Node.IsReady && IsRefused(cluster[3].Address), "broker 3 refuses clients");
        Assert.True(cluster[3].IsRunning);

        cluster[3].Reconnect();
        await UntilAsync(() => cluster[3].Node.IsCaughtUp, "broker 3 serves again");
        Assert.Equal(0, await SendAsync(cluster, "single"));
    }

    [Fact]
    public async Task Without_the_quorum_a_cluster_has_a_controller_but_no_metadata_leader()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(3, Token);
        await using BrokerClient client = BrokerClient.Create(cluster.ClientOptions);
        await UntilDescribedAsync(each => each.Controller != BrokerId.None && each.MetadataLeader == each.Controller);

        await cluster[1].StopAsync();
        await cluster[2].StopAsync();

        await UntilDescribedAsync(each => each.Controller == new BrokerId(3) && each.MetadataLeader == BrokerId.None);

        async Task UntilDescribedAsync(Predicate<ClusterDescription> holds)
        {
            using var timeout = new CancellationTokenSource(cluster.Options.Timeout);
            while (await client.Admin.DescribeClusterAsync(Token) is var description && !holds(description))
            {
                Assert.False(timeout.IsCancellationRequested, $"{description}");
                await Task.Delay(20, Token);
            }
        }
    }

    private static bool IsRefused(HostAndPort address)
    {
        try
        {
            using var client = new TcpClient(address.Host, address.Port);
            return false;
        }
        catch (SocketException failure) when (failure.SocketErrorCode == SocketError.ConnectionRefused)
        {
            return true;
        }
    }

    private static Task UntilReservedAsync(TestCluster cluster) => UntilAsync(
        () => cluster.Brokers.All(each => ((ControllerClient)each.Node.Services!.Controller).HasReservedProducerIds),
        "every broker has reserved producer ids");

    private static async Task<TopicId> CreateAsync(TestCluster cluster, string name, params int[] replicas)
    {
        var spec = new TopicWish(
            name, new TopicId(Guid.NewGuid()), -1, -1, [new(0, [.. replicas.Select(id => new BrokerId(id))])], []);
        IController controller = cluster[1].Node.Services!.Controller;
        TopicAnswer result = (await controller.CreateTopicsAsync([spec], false, Options.Timeout, Token))[0];
        Assert.Equal(ControllerFault.None, result.Fault);
        return spec.Id;
    }

    private static async Task<long> SendAsync(TestCluster cluster, string topic)
    {
        await using BrokerClient client = BrokerClient.Create(cluster.ClientOptions);
        await using var producer = client.CreateProducer<string, string>();
        return (await producer.SendAsync(topic, "key", "value", token: Token)).Offset.Value;
    }
}
