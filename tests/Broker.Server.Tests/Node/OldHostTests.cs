using System.Net.Sockets;
using Broker.Client;
using Broker.Client.Health;
using Broker.Model;
using Broker.Testing;
using Microsoft.Extensions.Logging;
using Xunit;
using static Broker.Server.Tests.Node.NodeCluster;

namespace Broker.Server.Tests.Node;

/// <summary>A host starts again after the cluster has replaced or removed it.</summary>
[Trait("Tier", "Default")]
public sealed class OldHostTests
{
    private const int RegistrationRefused = 2003;
    private const int Returned = 2397;
    private const int BadConnection = 3008;

    private readonly EventLog _log = new() { MinLevel = LogLevel.Debug };

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_replaced_host_keeps_trying_but_neither_side_repeats_a_warning()
    {
        await using TestCluster cluster = await StartAsync(3);
        (TestBroker replaced, TestBroker old) = (cluster[2], cluster[3]);
        string directory = $"{replaced.Options.DataDirectory}-old";
        await replaced.StopAsync();
        Directory.Move(replaced.Options.DataDirectory, directory);
        replaced.Start();
        await UntilAsync(() => replaced.Node.IsCaughtUp, "the new host has joined");

        // The third broker's addresses become those of the old host.
        await old.StopAsync();
        old.Configure(new Dictionary<string, string>
        {
            ["broker.id"] = "2",
            ["data.dir"] = directory,
            ["metadata.voters"] = $"1@{cluster[1].Options.PeerAdvertised},2@{old.Options.PeerAdvertised}",
        });
        old.Start();
        await UntilAsync(() => _log.Count(RegistrationRefused) >= 12, "the old host has tried repeatedly");

        Assert.Single(_log.Warnings, line => line.Contains("rejected this broker's registration"));
        Assert.DoesNotContain(_log.Warnings.CountBy(line => line), each => each.Value > 6);
        Assert.False(_log.Contains(Returned));
        Assert.Contains("is in use", old.Node.NotReadyReason);
    }

    [Fact]
    public async Task A_caller_that_cannot_complete_the_handshake_is_logged_once()
    {
        await using TestCluster cluster = await StartAsync(1);
        HostAndPort peer = cluster[1].Options.PeerAdvertised;

        for (int attempt = 0; attempt < 3; attempt++)
        {
            using var caller = new TcpClient(peer.Host, peer.Port);
            await caller.GetStream().WriteAsync("GET / HTTP/1.1\r\n"u8.ToArray(), Token);
            await Record.ExceptionAsync(() => caller.GetStream().CopyToAsync(Stream.Null, Token));
        }

        Assert.Equal(1, _log.Count(BadConnection));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_unregistered_broker_rejoins_and_warns_unless_its_directory_is_new(bool keepsDirectory)
    {
        await using TestCluster cluster = await StartAsync(4);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        (TestBroker removed, BrokerId id) = (cluster[4], new(4));
        await client.Quorum.RemoveVoterAsync(id, Token);
        await client.Draining.DrainAsync(id, token: Token);
        await removed.StopAsync();
        await removed.RestartAsync(Token);
        await removed.StopAsync();
        await UntilAsync(() => cluster.Brokers.Take(3).All(each => !each.Node.Cluster!.Image.IsAlive(id)), "fenced");
        await client.Admin.UnregisterBrokerAsync(id, Token);
        Assert.False(_log.Contains(Returned));
        if (!keepsDirectory)
            Directory.Delete(removed.Options.DataDirectory, recursive: true);

        await removed.RestartAsync(Token);
        await cluster.CreateTopicAsync("orders", new TopicSettings { ReplicationFactor = 4 }, Token);

        Assert.Equal(keepsDirectory ? 1 : 0, _log.Count(Returned));
        Assert.Equal(keepsDirectory ? [id] : [], await WarnedAsync());
        await client.Admin.DeleteTopicAsync("orders", Token);
        await client.Draining.DrainAsync(id, token: Token);
        await UntilAsync(() => removed.Node.Cluster!.Image.IsDraining(id), "the drain has begun");
        Assert.Empty(await WarnedAsync());

        async Task<BrokerId[]> WarnedAsync() => [.. (await ClusterHealthCheck.RunAsync(client, Token)).Warnings
            .Where(each => each.Condition == "broker_returned").Select(each => each.Broker!.Value)];
    }

    private Task<TestCluster> StartAsync(int brokers) => TestCluster.StartAsync(
        new TestClusterOptions { Brokers = brokers, Loggers = _log, Settings = { ["balancer.enable"] = "false" } },
        Token);
}
