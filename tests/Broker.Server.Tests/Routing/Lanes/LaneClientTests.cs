using Broker.Metadata;
using Broker.Protocol;
using Broker.Server.Routing.Calls;
using Broker.Server.Routing.Lanes;
using Broker.Server.Routing.Operations;
using Broker.Server.Security;
using Broker.Server.Tests.Handlers;
using Xunit;

namespace Broker.Server.Tests.Routing.Lanes;

public sealed class LaneClientTests
{
    [Theory]
    [InlineData(true, 2, false)]
    [InlineData(true, 3, true)]
    [InlineData(false, 2, true)]
    public async Task A_sessions_receive_is_abandoned_only_when_all_its_partitions_have_moved(
        bool holdsLocks, int secondLeader, bool isAbandoned)
    {
        var cluster = new FakeCluster();
        TopicImage topic = cluster.AddTopic("jobs", 2);
        var lane = new LaneClient(new(2), cluster, 1 << 20, TimeProvider.System);
        CallContext caller = new(Principal.Anonymous, "", "", "", default);
        var call = new ReceiveCall(caller, topic.Id, [new(0, 0), new(1, 0)], "jobs", Guid.Empty, holdsLocks);
        Task<RoutedResult> pending = lane.CallAsync(call, CallCodec.Write(call, default));

        cluster.Overlay(topic, 0, leader: 3, epoch: 9);
        cluster.Overlay(topic, 1, secondLeader, epoch: 9);
        lane.Tick();
        await lane.RunAsync(() => throw new IOException("This ends the calls that remain."));

        using RoutedResult result = await pending;
        Assert.Equal(isAbandoned ? ErrorCode.NetworkException : ErrorCode.LeaderNotAvailable, result.Parts[1].Error);
    }
}
