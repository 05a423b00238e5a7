using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Server.Configuration;
using Broker.Server.Controller;
using Broker.Server.Tests.Compatibility;
using Broker.Server.Tests.Node;
using Xunit;
using static Broker.Server.Tests.Compatibility.ConfigRequests;

namespace Broker.Server.Tests.Configuration;

public sealed class RetiredSettingTests
{
    private const string Backlog = "legacy.amqp.keep.backlog", Imbalance = "balancer.min.imbalance.bytes";

    private const string Minimal =
        """ "broker.id": 1, "data.dir": "d", "listeners.c.bind": "a:9092", "metadata.voters": "2@b:9192" """;

    [Fact]
    public void No_retired_key_is_still_a_setting() =>
        Assert.DoesNotContain(RetiredSetting.All, each => Settings.Find(each.Key) is not null);

    [Fact]
    public void Each_source_gets_a_warning_and_the_value_is_ignored()
    {
        BrokerOptions options = BrokerOptionsLoader.Load(
            "broker.json", $$"""{ {{Minimal}}, "tail.cache.bytes": 5, "{{Backlog}}": false }""",
            [new("BROKER__NUM_DISK_LOOPS", "many")], ["--raft.tick.ms=1"], out IReadOnlyList<string> warnings);

        Assert.Equal(
            [
                $"{Backlog} in broker.json", "num.disk.loops in environment variable BROKER__NUM_DISK_LOOPS",
                "raft.tick.ms in command line --raft.tick.ms", "tail.cache.bytes in broker.json",
            ],
            warnings.Select(warning => warning.Split(" is retired and has no effect; remove it. ")[0]));
        Assert.Equal(SettingBinding.Defaults.TailCacheBytes, options.TailCacheBytes);
        Assert.DoesNotContain("tail.cache.bytes", options.Given.Keys);
    }

    [Theory]
    [InlineData("broker.json", $$"""{ {{Minimal}}, "{{Backlog}}": true }""")]
    [InlineData("broker.json", $$"""{ {{Minimal}}, "{{Backlog}}": "yes" }""")]
    [InlineData("server.properties",
        $"node.id=1\nlog.dirs=d\nlisteners.c.bind=a:1\nmetadata.voters=2@b:2\n{Backlog}=TRUE")]
    public void A_legacy_setting_that_is_on_is_refused(string file, string content)
    {
        var refused = Assert.Throws<ConfigurationException>(() => BrokerOptionsLoader.Load(file, content, [], []));

        string error = Assert.Single(refused.Errors);
        Assert.StartsWith($"{Backlog}: this setting in {file}", error);
        Assert.Contains("loses its backlog", error);
        Assert.EndsWith("remove the setting.", error);
        BrokerOptionsLoader.Load(file, content, [], [$"--{Backlog}=false"]);
    }

    [Fact]
    public void A_legacy_setting_in_a_Kafka_variable_is_refused()
    {
        KeyValuePair<string, string>[] variables =
            [new("KAFKA_NODE_ID", "1"), new("KAFKA_LEGACY_AMQP_KEEP_BACKLOG", "true")];

        var refused = Assert.Throws<ConfigurationException>(() => BrokerOptionsLoader.Load("", "", variables, []));
        Assert.Contains(refused.Errors, error => error.StartsWith($"{Backlog}: this", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_stored_config_gets_a_warning_and_can_be_deleted()
    {
        await using NodeCluster cluster = await NodeCluster.StartAsync(1);
        await StoreAndRestartAsync(cluster.Nodes[0], Imbalance, "1048576");
        await NodeCluster.UntilAsync(() => cluster.Nodes[0].Current!.IsReady, "the broker is ready");
        Assert.Contains(cluster.Log.Warnings, line => line.Contains($"{Imbalance} is retired"));

        using KafkaClient client = await KafkaClient.ConnectAsync(cluster.Nodes[0].Address);
        Assert.Equal("1048576", (await client.DescribeAsync(OfBroker, ""))[Imbalance].Value);
        await client.AlterAsync(OfBroker, "", Imbalance);
        Assert.DoesNotContain(Imbalance, (await client.DescribeAsync(OfBroker, "")).Keys);
        Assert.Equal(ErrorCode.InvalidRequest, await client.TryAlterAsync(OfBroker, "", $"{Backlog}=true"));
    }

    [Fact]
    public async Task A_legacy_setting_that_the_cluster_inherited_stops_the_broker()
    {
        await using NodeCluster cluster = await NodeCluster.StartAsync(1);
        NodeUnderTest node = cluster.Nodes[0];
        await StoreAndRestartAsync(node, KeptValues.Config, $"{Backlog}=true");

        await NodeCluster.UntilAsync(() => !node.IsUp || node.Current!.IsReady, "the start has ended");
        string error = Assert.Single(Assert.IsType<ConfigurationException>(node.Failure).Errors);
        Assert.StartsWith($"{Backlog}: this setting in the dynamic config {KeptValues.Config}", error);
    }

    /// <summary>Bypasses the broker's validation, to store what an earlier release accepted.</summary>
    private static async Task StoreAndRestartAsync(NodeUnderTest node, string key, string value)
    {
        (ControllerFault fault, _) = await node.Current!.Services!.Controller.AlterBrokerConfigsAsync(
            new(BrokerId.None, false, [new(key, ConfigOperation.Set, value)], null), false, TimeSpan.FromMinutes(1),
            TestContext.Current.CancellationToken);
        Assert.Equal(ControllerFault.None, fault);
        await node.StopAsync();
        node.Start();
    }
}
