using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Xunit;

namespace Broker.Server.Tests.Handlers;

public sealed class AlterReplicaLogDirsHandlerTests : IDisposable
{
    private readonly HandlerBench _bench = new();

    public AlterReplicaLogDirsHandlerTests()
    {
        TopicImage orders = _bench.Cluster.AddTopic("orders", 1);
        _bench.Cluster.Apply(new TopicCreated(new(Guid.NewGuid()), "elsewhere", [[new(2)]], orders.Configs));
    }

    public void Dispose() => _bench.Dispose();

    // kafka-reassign-partitions retries only REPLICA_NOT_AVAILABLE.
    [Theory]
    [InlineData(1, "", "orders", 0, ErrorCode.None)]
    [InlineData(2, "/", "orders", 0, ErrorCode.None)]
    [InlineData(2, "/other", "orders", 0, ErrorCode.LogDirNotFound)]
    [InlineData(2, "", "orders", 1, ErrorCode.UnknownTopicOrPartition)]
    [InlineData(2, "", "orders", -1, ErrorCode.UnknownTopicOrPartition)]
    [InlineData(2, "", "elsewhere", 0, ErrorCode.ReplicaNotAvailable)]
    [InlineData(2, "", "missing", 0, ErrorCode.UnknownTopicOrPartition)]
    public async Task A_replica_can_be_assigned_to_the_described_directory(
        short version, string suffix, string topic, int partition, ErrorCode expected) =>
        Assert.Equal(expected, await AssignAsync(version, suffix, topic, partition));

    [Fact]
    public async Task A_cordoned_directory_is_refused()
    {
        BrokerId self = _bench.Cluster.Self;
        _bench.Cluster.Apply(
            new BrokerConfigsChanged(self, _bench.Cluster.Image.ConfigsOf(self).Add("cordoned.log.dirs", "*")));
        Assert.Equal(ErrorCode.InvalidReplicaAssignment, await AssignAsync(2, "", "orders", 0));
    }

    private async Task<ErrorCode> AssignAsync(short version, string suffix, string topic, int partition)
    {
        AlterReplicaLogDirsRequest request = new();
        var directory = request.Dirs.Add();
        directory.Path = (await _bench.AskAsync(new DescribeLogDirsRequest(), 5)).Results[0].LogDir + suffix;
        directory.Topics.Add(new() { Name = topic, Partitions = { partition } });
        var result = Assert.Single((await _bench.AskAsync(request, version)).Results);
        Assert.Equal((topic, partition), (result.TopicName, Assert.Single(result.Partitions).PartitionIndex));
        return result.Partitions[0].ErrorCode;
    }
}
