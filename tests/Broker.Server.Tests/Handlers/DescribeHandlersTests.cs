using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Xunit;

namespace Broker.Server.Tests.Handlers;

/// <summary>DescribeConfigs, DescribeCluster, DescribeTopicPartitions and InitProducerId.</summary>
public sealed class DescribeHandlersTests : IDisposable
{
    private const sbyte Topic = 2;
    private const sbyte BrokerResource = 4;
    private const string Retention = "log.retention.ms";

    private readonly HandlerBench _bench = new("--log.retention.ms=5000");

    public void Dispose() => _bench.Dispose();

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    [InlineData(4)]
    public async Task A_topics_configs_come_with_where_they_are_set_and_what_they_fall_back_to(short version)
    {
        _bench.Cluster.AddTopic("orders", 1, ("max.message.bytes", "77"));
        DescribeConfigsRequest request = Asking(Topic, "orders");
        request.IncludeSynonyms = true;
        request.IncludeDocumentation = version >= 3;
        DescribeConfigsResponse.DescribeConfigsResult result = (await _bench.AskAsync(request, version)).Results[0];
        Assert.Equal(50, result.Configs.Count);
        DescribeConfigsResponse.DescribeConfigsResourceResult set = Find(result, "max.message.bytes");
        Assert.Equal(("77", 1), (set.Value, set.ConfigSource));
        Assert.Equal([1, 5], set.Synonyms.Select(synonym => (int)synonym.Source));
        DescribeConfigsResponse.DescribeConfigsResourceResult ofBroker = Find(result, "retention.ms");
        Assert.Equal(("5000", 4), (ofBroker.Value, ofBroker.ConfigSource));
        Assert.Equal("log.retention.ms", ofBroker.Synonyms[0].Name);
        Assert.Equal((sbyte)5, Find(result, "cleanup.policy").ConfigSource);
        Assert.Equal(version >= 3, set.Documentation is { Length: > 0 });
    }

    [Fact]
    public async Task A_brokers_configs_are_its_own_and_most_are_read_only()
    {
        DescribeConfigsRequest request = Asking(BrokerResource, "1");
        request.Resources[0].ConfigurationKeys = ["log.retention.ms", "num.partitions"];
        DescribeConfigsResponse.DescribeConfigsResult result = (await _bench.AskAsync(request, 4)).Results[0];
        Assert.Equal(2, result.Configs.Count);
        Assert.Equal([false, true], result.Configs.Select(config => config.ReadOnly).Order());
        Assert.True(Find(result, "num.partitions").ReadOnly);
        DescribeConfigsResponse.DescribeConfigsResourceResult given = Find(result, "log.retention.ms");
        Assert.Equal(("5000", 4), (given.Value, given.ConfigSource));
        DescribeConfigsResponse.DescribeConfigsResourceResult left = Find(result, "num.partitions");
        Assert.Equal(("1", 5), (left.Value, left.ConfigSource));
    }

    [Fact]
    public async Task What_is_set_while_brokers_run_goes_before_what_they_were_started_with()
    {
        SetOn(BrokerId.None, (Retention, "6000"), ("message.max.bytes", "5000"));
        SetOn(new BrokerId(1), (Retention, "7000"));
        SetOn(new BrokerId(2), (Retention, "8000"));
        _bench.Cluster.AddTopic("orders", 1, ("max.message.bytes", "77"));

        DescribeConfigsResponse.DescribeConfigsResult broker = await DescribeAsync(BrokerResource, "1");
        Assert.Equal(
            [(Retention, "7000", 2), (Retention, "6000", 3), (Retention, "5000", 4), (Retention, "604800000", 5)],
            SynonymsOf(Find(broker, Retention)));
        Assert.Equal(("5000", 3), In(Find(broker, "message.max.bytes")));

        DescribeConfigsResponse.DescribeConfigsResult topic = await DescribeAsync(Topic, "orders");
        Assert.Equal(("7000", 2), In(Find(topic, "retention.ms")));
        Assert.Equal(SynonymsOf(Find(broker, Retention)), SynonymsOf(Find(topic, "retention.ms")));
        Assert.Equal(
            [("max.message.bytes", "77", 1), ("message.max.bytes", "5000", 3), ("message.max.bytes", "1048588", 5)],
            SynonymsOf(Find(topic, "max.message.bytes")));

        DescribeConfigsResponse.DescribeConfigsResult all = await DescribeAsync(BrokerResource, "");
        Assert.Equal([Retention, "message.max.bytes"], all.Configs.Select(config => config.Name));
        Assert.Equal([(Retention, "6000", 3)], SynonymsOf(Find(all, Retention)));
        Assert.Equal(7000, _bench.Services.Options.Topics.RetentionTime.TotalMilliseconds);
    }

    [Theory]
    [InlineData("1", false)]
    [InlineData("2", true)]
    public async Task Whether_a_broker_is_drained_is_known_of_any(string broker, bool isDraining)
    {
        _bench.Cluster.Apply(new BrokerDraining(new BrokerId(2), true));
        DescribeConfigsRequest request = Asking(BrokerResource, broker);
        request.Resources[0].ConfigurationKeys = ["broker.draining"];
        DescribeConfigsResponse.DescribeConfigsResult result = (await _bench.AskAsync(request, 4)).Results[0];
        DescribeConfigsResponse.DescribeConfigsResourceResult config = Assert.Single(result.Configs);
        Assert.Equal(isDraining ? "true" : "false", config.Value);
        Assert.Equal((sbyte)(isDraining ? 2 : 5), config.ConfigSource);
        Assert.False(config.ReadOnly);
        _bench.Cluster.CanBarrier = false;
        result = (await _bench.AskAsync(request, 4)).Results[0];
        Assert.Equal(ErrorCode.RequestTimedOut, result.ErrorCode);
    }

    [Theory]
    [InlineData(BrokerResource, "9", ErrorCode.InvalidRequest)]
    [InlineData(BrokerResource, "two", ErrorCode.InvalidRequest)]
    [InlineData(Topic, "missing", ErrorCode.UnknownTopicOrPartition)]
    [InlineData(BrokerResource, "2", ErrorCode.InvalidRequest)]
    [InlineData(8, "x", ErrorCode.InvalidRequest)]
    public async Task What_has_no_configs_is_refused(sbyte type, string name, ErrorCode code)
    {
        DescribeConfigsResponse response = await _bench.AskAsync(Asking(type, name), 4);
        Assert.Equal(code, response.Results[0].ErrorCode);
        Assert.NotEmpty(response.Results[0].ErrorMessage!);
    }

    [Fact]
    public async Task Without_a_metadata_leader_a_topics_configs_are_not_guessed()
    {
        _bench.Cluster.AddTopic("orders", 1);
        _bench.Cluster.CanBarrier = false;
        DescribeConfigsResponse response = await _bench.AskAsync(Asking(Topic, "orders"), 4);
        Assert.Equal(ErrorCode.RequestTimedOut, response.Results[0].ErrorCode);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task The_cluster_is_described(short version)
    {
        _bench.Cluster.Kill(3);
        DescribeClusterResponse response = await _bench.AskAsync(new DescribeClusterRequest(), version);
        Assert.Equal(_bench.Cluster.Image.ClusterId.ToString(), response.ClusterId);
        Assert.Equal(new BrokerId(2), response.ControllerId);
        Assert.Equal([("broker-1", "rack-1"), ("broker-2", "rack-2")], response.Brokers.Select(b => (b.Host, b.Rack!)));
    }

    [Fact]
    public async Task The_controllers_endpoints_are_not_told()
    {
        DescribeClusterResponse response = await _bench.AskAsync(new DescribeClusterRequest { EndpointType = 2 }, 1);
        Assert.Equal(ErrorCode.MismatchedEndpointType, response.ErrorCode);
    }

    [Fact]
    public async Task Topics_come_page_by_page_and_each_partition_once()
    {
        _bench.Cluster.AddTopic("b", 3);
        _bench.Cluster.AddTopic("a", 2);
        _bench.Cluster.AddTopic("c", 2);
        var request = new DescribeTopicPartitionsRequest { ResponsePartitionLimit = 3 };
        var seen = new List<string>();
        var pages = 0;
        do
        {
            DescribeTopicPartitionsResponse page = await _bench.AskAsync(request, 0);
            Assert.True(page.Topics.Sum(topic => topic.Partitions.Count) <= 3);
            seen.AddRange(page.Topics.SelectMany(
                topic => topic.Partitions.Select(partition => $"{topic.Name}{partition.PartitionIndex}")));
            request.Cursor = page.NextCursor is { } next
                ? new() { TopicName = next.TopicName, PartitionIndex = next.PartitionIndex }
                : null;
            pages++;
        }
        while (request.Cursor is not null);

        Assert.Equal(["a0", "a1", "b0", "b1", "b2", "c0", "c1"], seen);
        Assert.Equal(3, pages);
    }

    [Fact]
    public async Task Topics_that_do_not_exist_are_named()
    {
        var request = new DescribeTopicPartitionsRequest();
        request.Topics.Add().Name = "missing";
        DescribeTopicPartitionsResponse response = await _bench.AskAsync(request, 0);
        Assert.Equal(ErrorCode.UnknownTopicOrPartition, Assert.Single(response.Topics).ErrorCode);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(5)]
    public async Task An_idempotent_producer_gets_an_id(short version)
    {
        InitProducerIdResponse response = await _bench.AskAsync(new InitProducerIdRequest(), version);
        Assert.Equal(ErrorCode.None, response.ErrorCode);
        Assert.Equal((4000L, 0), (response.ProducerId.Value, response.ProducerEpoch));
    }

    [Fact]
    public async Task Without_a_metadata_leader_the_producer_is_told_to_try_again()
    {
        _bench.Controller.NextId = null;
        InitProducerIdResponse response = await _bench.AskAsync(new InitProducerIdRequest(), 4);
        Assert.Equal(ErrorCode.CoordinatorLoadInProgress, response.ErrorCode);
    }

    private void SetOn(BrokerId broker, params (string Name, string Value)[] configs) =>
        _bench.Cluster.Apply(new BrokerConfigsChanged(
            broker, configs.ToImmutableSortedDictionary(each => each.Name, each => each.Value)));

    private async Task<DescribeConfigsResponse.DescribeConfigsResult> DescribeAsync(sbyte type, string name)
    {
        DescribeConfigsRequest request = Asking(type, name);
        request.IncludeSynonyms = true;
        return (await _bench.AskAsync(request, 4)).Results[0];
    }

    private static (string?, int) In(DescribeConfigsResponse.DescribeConfigsResourceResult config) =>
        (config.Value, config.ConfigSource);

    private static IEnumerable<(string, string?, int)> SynonymsOf(
        DescribeConfigsResponse.DescribeConfigsResourceResult config) =>
        config.Synonyms.Select(synonym => (synonym.Name, synonym.Value, (int)synonym.Source));

    private static DescribeConfigsRequest Asking(sbyte type, string name)
    {
        var request = new DescribeConfigsRequest();
        DescribeConfigsRequest.DescribeConfigsResource resource = request.Resources.Add();
        (resource.ResourceType, resource.ResourceName, resource.ConfigurationKeys) = (type, name, null);
        return request;
    }

    private static DescribeConfigsResponse.DescribeConfigsResourceResult Find(
        DescribeConfigsResponse.DescribeConfigsResult result, string name) =>
        Assert.Single(result.Configs, config => config.Name == name);
}
