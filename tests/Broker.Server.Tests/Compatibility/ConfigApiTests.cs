using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Tests.Configuration;
using Broker.Server.Tests.Node;
using Xunit;
using static Broker.Server.Tests.Compatibility.ConfigRequests;

namespace Broker.Server.Tests.Compatibility;

public sealed class ConfigApiTests(WireCluster cluster) : IClassFixture<WireCluster>
{
    private const string Session = "consumer.session.timeout.ms";
    private const string Heartbeat = "consumer.heartbeat.interval.ms";

    [Fact]
    public async Task Every_described_topic_config_is_documented_and_can_be_written_back_and_deleted()
    {
        using KafkaClient client = await cluster.CreateAsync("copied");
        Dictionary<string, (string? Value, int Source)> all = await client.DescribeAsync(OfTopic, "copied");
        string page = RepositoryFiles.Read("docs", "reference", "topic-configs.md");
        Assert.Contains("segment.index.bytes", all.Keys);
        Assert.All(all.Keys, key => Assert.Contains($"`{key}`", page, StringComparison.Ordinal));

        await client.AlterAsync(OfTopic, "copied", [.. all.Select(one => $"{one.Key}= {one.Value.Value} ")]);
        Assert.All(
            await client.DescribeAsync(OfTopic, "copied"), one => Assert.Equal((all[one.Key].Value, 1), one.Value));
        await client.AlterAsync(OfTopic, "copied", [.. all.Keys, "internal.segment.bytes"]);
        Assert.All(await client.DescribeAsync(OfTopic, "copied"), one => Assert.Equal(5, one.Value.Source));
    }

    [Theory]
    [InlineData("remote.storage.enable=TRUE")]
    [InlineData("compression.gzip.level=0")]
    [InlineData("message.format.version=new")]
    [InlineData("leader.replication.throttled.replicas=*,0:1")]
    [InlineData("min.compaction.lag.ms=9", "max.compaction.lag.ms=8")]
    public async Task Invalid_topic_configs_are_refused(params string[] changes)
    {
        string topic = changes[0].Split('=')[0];
        using KafkaClient client = await cluster.CreateAsync(topic);
        Assert.Equal(ErrorCode.InvalidConfig, await client.TryAlterAsync(OfTopic, topic, changes));
    }

    [Fact]
    public async Task Group_configs_are_listed_and_apply_to_existing_members()
    {
        using KafkaClient client = await cluster.CoordinatorAsync(ofTransactions: false);
        await client.AlterAsync(OfGroup, "g", $"{Session}=3600000");
        var beat = new ConsumerGroupHeartbeatRequest
        {
            GroupId = "g",
            MemberId = "m",
            RebalanceTimeoutMs = 30_000,
            SubscribedTopicNames = ["none"],
            TopicPartitions = new(),
        };
        beat.MemberEpoch =
            (await WireCluster.UntilAsync(() => client.AskAsync(beat, 1), r => r.MemberEpoch > 0)).MemberEpoch;

        Assert.Equal(ErrorCode.InvalidConfig, await client.TryAlterAsync(OfGroup, "g", $"{Session}=200"));
        await client.AlterAsync(OfGroup, "g", $"{Heartbeat}= 50", "streams.session.timeout.ms");
        Assert.Equal(("50", 8), (await client.DescribeAsync(OfGroup, "g"))[Heartbeat]);
        Assert.Equal(("200", 4), (await client.DescribeAsync(OfGroup, "other"))[Heartbeat]);
        Assert.Equal(50, (await client.AskAsync(beat, 1)).HeartbeatIntervalMs);
        await client.AlterAsync(OfGroup, "g", $"{Session}=200");
        await client.AskAsync(beat, 1);
        await WireCluster.UntilAsync(
            () => client.AskAsync(new ConsumerGroupDescribeRequest { GroupIds = { "g" } }, 0),
            described => described.Groups[0].GroupState == "Empty");

        var list = new ListConfigResourcesRequest { ResourceTypes = { OfGroup, OfBroker } };
        Assert.Equal(
            ["g", "1", "2", "3"], (await client.AskAsync(list, 1)).ConfigResources.Select(one => one.ResourceName));
        Assert.Empty((await client.AskAsync(new ListConfigResourcesRequest(), 0)).ConfigResources);
        list.ResourceTypes.Add(3);
        Assert.Equal(ErrorCode.UnsupportedVersion, (await client.AskAsync(list, 1)).ErrorCode);
    }

    [Fact]
    public async Task Log_levels_are_inherited_and_changed_together_or_not_at_all()
    {
        using KafkaClient client = await KafkaClient.ConnectAsync(cluster.Nodes.Nodes[0].Address);
        await client.AlterAsync(OfLogger, "1", "root=ERROR", "Broker.Groups=debug");
        Assert.Equal(ErrorCode.InvalidConfig, await client.TryAlterAsync(OfLogger, "1", "root=INFO", "nobody=INFO"));
        Assert.Equal(ErrorCode.InvalidConfig, await client.TryAlterAsync(OfLogger, "1", "root=LOUD"));
        Assert.Equal(ErrorCode.InvalidRequest, await client.TryAlterAsync(OfLogger, "1", "root"));
        Assert.Equal(("DEBUG", 6), (await client.DescribeAsync(OfLogger, "1"))["Broker.Groups"]);
        await client.AlterAsync(OfLogger, "1", "Broker.Groups");
        Assert.Equal(("ERROR", 6), (await client.DescribeAsync(OfLogger, "1"))["Broker.Groups"]);
    }

    [Fact]
    public async Task A_single_broker_has_coordinators_and_Kafkas_setting_names()
    {
        await using NodeCluster single = await NodeCluster.StartAsync(1, "--log.retention.hours=2");
        await single.CreateTopicAsync("t", 1, 1, 1);
        using KafkaClient client = await KafkaClient.ConnectAsync(single.Nodes[0].Address);
        foreach (sbyte type in (sbyte[])[0, 1])
        {
            var find = new FindCoordinatorRequest { Key = "any", KeyType = type };
            await WireCluster.UntilAsync(() => client.AskAsync(find, 3), found => found.ErrorCode == ErrorCode.None);
        }

        await client.AlterAsync(OfBroker, "", "log.roll.ms=9", "auto.create.topics.enable= True", "num.io.threads");
        Dictionary<string, (string?, int)> broker = await client.DescribeAsync(OfBroker, "1");
        Assert.Equal(($"CLIENT://{single.Nodes[0].Address}", 4), broker["listeners"]);
        Assert.Equal(broker["data.dir"], broker["log.dirs"]);
        Assert.Equal(("120", 4), broker["log.retention.minutes"]);
        Assert.Equal(("true", 3), broker["auto.create.topics.enable"]);
        Assert.Equal(("1", 5), broker["offsets.topic.replication.factor"]);
        Assert.Equal(("7200000", 4), (await client.DescribeAsync(OfTopic, "t"))["retention.ms"]);
        await NodeCluster.UntilAsync(
            () => single.Nodes[0].Current!.SettingsOf(new(single.Topic("t")!.Id, 0)) is
            { RetentionMs: 7_200_000, SegmentMs: 9 },
            "the partition uses the settings");
    }
}
