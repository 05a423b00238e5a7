using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Partitions;
using Broker.Server.Tests.Handlers;
using Broker.Server.Tests.Handlers.Departing;
using Broker.Server.Tests.Handlers.Transactions;
using Xunit;

namespace Broker.Server.Tests.Compatibility;

/// <summary>Error codes of the APIs that consumers use, as Kafka returns them.</summary>
public sealed class ConsumerWireTests
{
    [Theory]
    [InlineData(5, ErrorCode.NotLeaderOrFollower)]
    [InlineData(6, ErrorCode.KafkaStorageError)]
    public async Task A_storage_error_is_retriable_for_old_consumers(short version, ErrorCode expected)
    {
        using var bench = new HandlerBench();
        bench.Partitions.Host(bench.Cluster.AddTopic("orders", 1), 0).ReadFault = PartitionFault.Storage;

        FetchResponse response = await bench.AskAsync(DepartureTests.Fetching(0), version);

        Assert.Equal(expected, response.Responses[0].Partitions[0].ErrorCode);
    }

    [Fact]
    public async Task The_session_timeout_limits_apply_to_a_classic_member_of_a_consumer_group()
    {
        using var bench = new TransactionHandlerBench();
        var first = new ConsumerGroupHeartbeatRequest { GroupId = "g", MemberId = "m", RebalanceTimeoutMs = 1000 };
        (first.SubscribedTopicRegex, first.TopicPartitions) = (".*", []);
        Assert.Equal(ErrorCode.None, (await bench.AskAsync(first, 1)).ErrorCode);

        JoinGroupResponse joined =
            await bench.AskAsync(new JoinGroupRequest { GroupId = "g", SessionTimeoutMs = 1 }, 5);

        Assert.Equal(ErrorCode.InvalidSessionTimeout, joined.ErrorCode);
    }
}
