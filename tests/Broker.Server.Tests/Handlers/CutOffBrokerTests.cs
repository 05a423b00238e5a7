using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Handlers.Dispatch;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace Broker.Server.Tests.Handlers;

/// <summary>Clients retry these errors on the same connection, so a broker that is cut off must close it.</summary>
public sealed class CutOffBrokerTests : IDisposable
{
    private readonly FakeTimeProvider _time = new();
    private readonly HandlerBench _bench;

    public CutOffBrokerTests() => _bench = new(FeatureLevel.Newest, _time);

    public void Dispose() => _bench.Dispose();

    [Fact]
    public async Task An_admin_client_that_keeps_retrying_is_sent_to_a_broker_beyond_the_partition()
    {
        _bench.Cluster.MayMissChanges = true;
        _bench.Cluster.Kill(3);
        var request = new MetadataRequest { Topics = [new() { Name = "missing" }], AllowAutoTopicCreation = false };

        Assert.Equal(2, (await _bench.AskAsync(request, 9)).ControllerId.Value);
        _time.Advance(TimeSpan.FromSeconds(3));

        Assert.Equal(3, (await _bench.AskAsync(request, 9)).ControllerId.Value);

        // One of them may really be down.
        _bench.Cluster.Kill(2);
        int one = (await _bench.AskAsync(request, 9)).ControllerId.Value;
        _time.Advance(TimeSpan.FromMilliseconds(1));
        Assert.Equal([2, 3], new[] { one, (await _bench.AskAsync(request, 9)).ControllerId.Value }.Order());
    }

    [Theory]
    [InlineData(false, 3, 0)]
    [InlineData(true, -1, 1)]
    public async Task The_controller_is_never_on_this_side_of_a_split(bool isSdk, int controller, int beyond)
    {
        _bench.Cluster.BeyondSplit = [new(3)];
        _bench.Cluster.Forget(3);

        MetadataResponse response = await _bench.AskAsync(new MetadataRequest { IncludeBeyondSplit = isSdk }, 12);

        Assert.Equal((controller, beyond), (response.ControllerId.Value, response.BeyondSplit.Count));
        Assert.Equal(3, response.Brokers.Count);
    }

    [Theory]
    [InlineData("librdkafka 2.0.2", true)]
    [InlineData("apache-kafka-java 4.3.1", false)]
    public async Task A_client_with_a_stale_controller_must_look_again(string software, bool isDisconnected)
    {
        (_bench.Cluster.BeyondSplit, _bench.Session.Software) = ([new(3)], software);
        var request = new CreateTopicsRequest();
        request.Topics.Add(new() { Name = "t", NumPartitions = 1, ReplicationFactor = 1 });

        CreateTopicsResponse response = await _bench.AskAsync(request, 5);

        Assert.Equal((ErrorCode.NotController, isDisconnected), (response.Topics[0].ErrorCode, _bench.Session.IsOver));
    }

    [Theory]
    [InlineData("librdkafka 2.0.2", true, true)]
    [InlineData("apache-kafka-java 4.3.1", true, false)]
    [InlineData("apache-kafka-java 4.3.1", false, true)]
    public void A_timeout_disconnects_an_admin_client_only_in_a_split(string software, bool isSplit, bool responds)
    {
        (_bench.Cluster.BeyondSplit, _bench.Session.Software) = (isSplit ? [new(3)] : [], software);
        var response = new DescribeAclsResponse { ErrorCode = ErrorCode.RequestTimedOut };

        Assert.Equal(responds, new AdminFailover(_bench.Cluster).Complete(response, _bench.Session));
        Assert.Equal(isSplit, _bench.Session.IsOver);
    }

    [Theory]
    [InlineData("confluent-kafka-python 2.10.0", false, true)]
    [InlineData("librdkafka 2.16.0", true, false)]
    [InlineData("apache-kafka-java 4.3.1", false, false)]
    public async Task Librdkafka_gets_time_for_its_requests_to_a_broker_that_it_will_drop(
        string software, bool hasStopped, bool waits)
    {
        _bench.Session.Software = software;
        _bench.Cluster.Forget(3);
        _bench.Cluster.Unreachable.Add(new(3));
        if (hasStopped)
            _bench.Cluster.Kill(3);

        Task<MetadataResponse> response = _bench.AskAsync(new MetadataRequest { Topics = [] }, 12);

        Assert.Equal(waits, !response.IsCompleted);
        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal(2, (await response).Brokers.Count);
    }

    [Theory]
    [InlineData("librdkafka 2.16.0", 3)]
    [InlineData("apache-kafka-java 4.3.1", 1)]
    public async Task Librdkafka_is_not_left_with_this_broker_alone(string software, int listed)
    {
        _bench.Session.Software = software;
        _bench.Cluster.Forget(2);
        _bench.Cluster.Forget(3);
        _bench.Cluster.Unreachable.UnionWith([new(2), new(3)]);

        Assert.Equal(listed, (await _bench.AskAsync(new MetadataRequest { Topics = null }, 12)).Brokers.Count);
    }

    [Theory]
    [InlineData(2, new[] { 2, 3 }, 3)] // Broker 3 is not fenced yet, or its connection has just timed out.
    [InlineData(2, new int[0], 3)] // The links work again, and broker 3 was unfenced first.
    [InlineData(1, new int[0], 3)] // This broker is the last to be unfenced.
    [InlineData(2, new[] { 2 }, 2)] // The host may be lost, and the client must stop waiting for it.
    public async Task Librdkafka_drops_a_running_broker_only_if_it_is_unreachable_and_others_work(
        int fenced, int[] unreachable, int listed)
    {
        _bench.Cluster.Forget(fenced);
        foreach (int broker in unreachable)
            _bench.Cluster.Unreachable.Add(new(broker));
        var request = new MetadataRequest { Topics = null };

        _bench.Session.Software = "librdkafka 2.16.0";
        Assert.Equal(listed, (await _bench.AskAsync(request, 12)).Brokers.Count);

        _bench.Session.Software = "apache-kafka-java 4.3.1";
        Assert.Equal(2, (await _bench.AskAsync(request, 12)).Brokers.Count);
    }

    [Theory]
    [InlineData(new[] { 3, 4, 5 }, 5)]
    [InlineData(new[] { 4, 5 }, 5)]
    [InlineData(new[] { 1, 2, 4 }, 3)]
    [InlineData(new[] { 1, 2, 4, 5 }, 3)] // Half of the replicas cannot elect a leader.
    [InlineData(new[] { 4 }, 3)]
    public async Task Librdkafka_keeps_unreachable_brokers_that_may_lead_beyond_a_split(int[] replicas, int listed)
    {
        FakeCluster cluster = _bench.Cluster;
        foreach (int broker in (int[])[4, 5])
        {
            cluster.Register(broker);
            cluster.Forget(broker);
            cluster.Unreachable.Add(new(broker));
        }

        _bench.Session.Software = "librdkafka 2.16.0";
        cluster.AddTopic("near", 1);
        var request = new MetadataRequest { Topics = [new() { Name = "near" }] };
        Assert.Equal(3, (await _bench.AskAsync(request, 12)).Brokers.Count);

        cluster.Apply(new TopicCreated(
            new(Guid.NewGuid()), "far", [[.. replicas.Select(id => new BrokerId(id))]],
            ImmutableSortedDictionary<string, string>.Empty));
        Assert.Equal(listed, (await _bench.AskAsync(request, 12)).Brokers.Count);

        // Broker 4 stays listed, as it must while the links of a split recover one by one.
        cluster.Kill(5);
        Assert.Equal(listed == 5 ? 4 : 3, (await _bench.AskAsync(request, 12)).Brokers.Count);
    }

    [Theory]
    [InlineData(true, new[] { 3, 5, 5 })]
    [InlineData(false, new[] { 5, 5, 5 })]
    public async Task A_running_client_first_drops_such_brokers_because_it_may_be_waiting_for_lost_hosts(
        bool isRunning, int[] listed)
    {
        FakeCluster cluster = _bench.Cluster;
        cluster.Register(4);
        cluster.Register(5);
        cluster.Apply(new TopicCreated(
            new(Guid.NewGuid()), "far", [[new(3), new(4), new(5)]], ImmutableSortedDictionary<string, string>.Empty));
        cluster.AddTopic("near", 1);
        var request = new MetadataRequest { Topics = [new() { Name = "near" }] };
        ApiVersionsRequest connect = new() { ClientSoftwareName = "librdkafka", ClientSoftwareVersion = "2.16.0" };
        if (isRunning)
            await _bench.AskAsync(connect, 3);

        cluster.Forget(4);
        cluster.Forget(5);
        cluster.Unreachable.UnionWith([new(4), new(5)]);
        if (!isRunning)
            await _bench.AskAsync(connect, 3);

        foreach (int expected in listed)
            Assert.Equal(expected, (await _bench.AskAsync(request, 12)).Brokers.Count);

        // Both return and are lost again, without a Metadata request in between.
        cluster.Register(4);
        cluster.Register(5);
        foreach (int expected in (int[])[3, 5])
            Assert.Equal(expected, (await _bench.AskAsync(request, 12)).Brokers.Count);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_producer_that_cannot_get_an_id_is_disconnected(bool isCutOff)
    {
        (_bench.Cluster.MayMissChanges, _bench.Controller.NextId) = (isCutOff, null);

        InitProducerIdResponse response = await _bench.AskAsync(new InitProducerIdRequest(), 4);

        Assert.Equal((ErrorCode.CoordinatorLoadInProgress, isCutOff), (response.ErrorCode, _bench.Session.IsOver));
    }

    [Theory]
    [InlineData(0, false)]
    [InlineData(0, true)]
    [InlineData(1, true)]
    public async Task A_client_that_keeps_asking_for_a_missing_coordinator_is_disconnected(sbyte type, bool isCutOff)
    {
        _bench.Cluster.MayMissChanges = isCutOff;
        FindCoordinatorRequest request = new() { Key = "first", KeyType = type };

        await _bench.AskAsync(request, 3);
        Assert.False(_bench.Session.IsOver);
        _time.Advance(TimeSpan.FromSeconds(3));
        FindCoordinatorResponse response = await _bench.AskAsync(request, 3);

        Assert.Equal((ErrorCode.CoordinatorNotAvailable, isCutOff), (response.ErrorCode, _bench.Session.IsOver));
    }

    [Theory]
    [InlineData(0, "__consumer_offsets", new[] { 2, 3, 4 }, new[] { 1, 2, 3, 4, 1 })]
    [InlineData(1, "__transaction_state", new[] { 2, 3, 4 }, new[] { 1, 2, 3, 4, 1 })]
    [InlineData(0, "__consumer_offsets", new[] { 2, 3 }, new[] { 1, 2, 3, 1, 2 })]
    [InlineData(0, "__consumer_offsets", new[] { 3, 4 }, new[] { 1, 3, 4, 2, 1 })]
    public async Task A_coordinator_beyond_a_split_is_also_sought_on_brokers_to_which_it_can_have_moved(
        sbyte type, string topic, int[] beyond, int[] offered)
    {
        _bench.Cluster.Register(4);
        _bench.Cluster.AddTopic(topic, 1);
        _bench.Cluster.BeyondSplit = [.. beyond.Select(id => new BrokerId(id))];
        FindCoordinatorRequest request = new() { Key = "first", KeyType = type };

        foreach (int expected in offered)
        {
            Assert.Equal(expected, (await _bench.AskAsync(request, 3)).NodeId.Value);
            _time.Advance(TimeSpan.FromSeconds(3));
        }
    }
}
