using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Tests.Handlers;
using Xunit;

namespace Broker.Server.Tests.Compatibility;

/// <summary>Values that Kafka's admin clients rely on, although the schemas would allow others.</summary>
public sealed class AdminWireTests : IDisposable
{
    private readonly HandlerBench _bench = new("--auto.create.topics.enable=true");
    private readonly TopicImage _orders;

    public AdminWireTests() => _orders = _bench.Cluster.AddTopic("orders", 2);

    public void Dispose() => _bench.Dispose();

    [Fact]
    public async Task Eligible_leader_replicas_are_empty_and_not_null()
    {
        DescribeTopicPartitionsResponse response = await _bench.AskAsync(new DescribeTopicPartitionsRequest(), 0);
        Assert.True(response.Topics[0].Partitions[0] is { EligibleLeaderReplicas: [], LastKnownElr: [] });
    }

    [Theory]
    [InlineData("other", 0)]
    [InlineData("orders", -1)]
    public async Task A_cursor_outside_the_request_is_invalid(string topic, int partition)
    {
        var request = new DescribeTopicPartitionsRequest
        {
            Topics = { new() { Name = "orders" } },
            Cursor = new() { TopicName = topic, PartitionIndex = partition },
        };
        Assert.Equal(ErrorCode.InvalidRequest, Assert.Single((await _bench.AskAsync(request, 0)).Topics).ErrorCode);
    }

    [Fact]
    public async Task Quorum_listener_names_are_upper_case() =>
        Assert.Equal("CLIENT", (await _bench.AskAsync(new DescribeQuorumRequest(), 2)).Nodes[0].Listeners[0].Name);

    [Fact]
    public async Task An_auto_created_topic_has_a_retriable_error_until_it_has_leaders()
    {
        var id = TopicId.New(new Random(1));
        _bench.Cluster.Apply(
            new TopicCreated(id, "new", [[new(1)], [new(2)]], ImmutableSortedDictionary<string, string>.Empty));
        var request = new MetadataRequest { Topics = [new() { Name = "new" }] };
        for (int partition = 0; partition < 2; partition++)
        {
            MetadataResponse early = await _bench.AskAsync(request, 13);
            Assert.True(early.Topics[0] is { ErrorCode: ErrorCode.LeaderNotAvailable, Partitions.Count: 0 });
            _bench.Cluster.Overlay(_bench.Cluster.Image.FindTopic(id)!, partition, partition + 1, epoch: 1);
        }

        _bench.Cluster.Apply(new PartitionsAdded(id, 2, [[new(3)]]));
        MetadataResponse response = await _bench.AskAsync(request, 13);
        Assert.True(response.Topics[0] is { ErrorCode: ErrorCode.None, Partitions.Count: 3 });
    }

    [Fact]
    public async Task Metadata_lists_a_topic_once_and_an_unknown_id_without_a_name()
    {
        var request = new MetadataRequest { Topics = [new() { Name = "new" }, new() { Name = "new" }] };
        request.Topics.Add(new() { Name = "", TopicId = TopicId.New(new Random(1)) });
        Assert.Equal(["new", null], (await _bench.AskAsync(request, 12)).Topics.Select(topic => topic.Name));
        Assert.Single(_bench.Controller.Wishes);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task Acl_requests_report_that_security_is_disabled(short version)
    {
        DescribeAclsResponse described = await _bench.AskAsync(new DescribeAclsRequest(), version);
        CreateAclsResponse created = await _bench.AskAsync(new CreateAclsRequest { Creations = { new() } }, version);
        DeleteAclsResponse deleted = await _bench.AskAsync(new DeleteAclsRequest { Filters = { new() } }, version);
        Assert.Equal(ErrorCode.SecurityDisabled, described.ErrorCode);
        Assert.Equal(ErrorCode.SecurityDisabled, Assert.Single(created.Results).ErrorCode);
        Assert.Equal(ErrorCode.SecurityDisabled, Assert.Single(deleted.FilterResults).ErrorCode);
    }

    [Fact]
    public async Task Fenced_brokers_are_described_on_request()
    {
        _bench.Cluster.Kill(3);
        var request = new DescribeClusterRequest { IncludeFencedBrokers = true };
        Assert.Equal([false, false, true], (await _bench.AskAsync(request, 2)).Brokers.Select(each => each.IsFenced));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_log_directory_of_a_draining_broker_is_cordoned(bool isDraining)
    {
        _bench.Cluster.Apply(new BrokerDraining(new BrokerId(1), isDraining));
        Assert.Equal(isDraining, (await _bench.AskAsync(new DescribeLogDirsRequest(), 5)).Results[0].IsCordoned);
    }

    [Fact]
    public async Task A_reassignment_can_forbid_changing_the_replication_factor()
    {
        var request = new AlterPartitionReassignmentsRequest { AllowReplicationFactorChange = false };
        request.Topics.Add().Name = "orders";
        request.Topics[0].Partitions.Add(new() { PartitionIndex = 0, Replicas = [new(1)] });
        request.Topics[0].Partitions.Add(new() { PartitionIndex = 1, Replicas = [new(3), new(2), new(1)] });
        AlterPartitionReassignmentsResponse response = await _bench.AskAsync(request, 1);
        Assert.Equal(ErrorCode.InvalidReplicationFactor, response.Responses[0].Partitions[0].ErrorCode);
        Assert.Equal(1, Assert.Single(_bench.Controller.Moved).Partition);
    }

    [Fact]
    public async Task An_unclean_election_is_either_not_needed_or_not_possible()
    {
        _bench.Cluster.Overlay(_orders, 1, leader: -1, epoch: 6);
        var request = new ElectLeadersRequest
        {
            ElectionType = 1,
            TopicPartitions = [new() { Topic = "orders", Partitions = { 0, 1, 2 } }],
        };
        Assert.Equal(
            [ErrorCode.ElectionNotNeeded, ErrorCode.EligibleLeadersNotAvailable, ErrorCode.UnknownTopicOrPartition],
            (await _bench.AskAsync(request, 2)).ReplicaElectionResults[0].PartitionResult.Select(r => r.ErrorCode));
    }

    [Fact]
    public async Task Invalid_names_and_types_get_the_codes_of_Kafka()
    {
        var create = new CreateTopicsRequest { Topics = { new() { Name = "__cluster_metadata" } } };
        Assert.Equal(ErrorCode.InvalidRequest, (await _bench.AskAsync(create, 7)).Topics[0].ErrorCode);
        var find = new FindCoordinatorRequest { KeyType = 9 };
        Assert.Equal(ErrorCode.InvalidRequest, (await _bench.AskAsync(find, 3)).ErrorCode);
        var cluster = new DescribeClusterRequest { EndpointType = 9 };
        Assert.Equal(ErrorCode.UnsupportedEndpointType, (await _bench.AskAsync(cluster, 2)).ErrorCode);
        var producers = new DescribeProducersRequest { Topics = { new() { Name = "a b", PartitionIndexes = { 0 } } } };
        Assert.Equal(
            ErrorCode.InvalidTopicException, (await _bench.AskAsync(producers, 0)).Topics[0].Partitions[0].ErrorCode);
        var delete = new DeleteTopicsRequest
        {
            Topics = { new() { Name = null }, new() { Name = "orders", TopicId = _orders.Id } },
        };
        Assert.Equal(
            [(null, ErrorCode.InvalidRequest), ("orders", ErrorCode.InvalidRequest)],
            (await _bench.AskAsync(delete, 6)).Responses.Select(result => (result.Name, result.ErrorCode)));
    }
}
