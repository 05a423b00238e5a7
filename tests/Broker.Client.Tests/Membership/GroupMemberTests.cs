using System.Threading.Channels;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Xunit;

namespace Broker.Client.Tests.Membership;

public sealed class GroupMemberTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Without_the_consumer_protocol_a_member_joins_by_the_classic_one()
    {
        TaskCompletionSource<string> joined = new(TaskCreationOptions.RunContinuationsAsynchronously);
        await using ScriptedBroker broker = new() { Topics = { ["t"] = 1 } };
        broker.On<IRequest>(
            ApiKey.ConsumerGroupHeartbeat,
            _ => new ConsumerGroupHeartbeatResponse { ErrorCode = ErrorCode.UnsupportedVersion });
        broker.On<JoinGroupRequest>(ApiKey.JoinGroup, request =>
        {
            joined.TrySetResult(request.Protocols[0].Name);
            return null;
        });
        await using BrokerClient client = await broker.ConnectAsync(Token);
        await using var consumer = client.CreateConsumer<string, string>(new() { GroupId = "g" });

        consumer.Subscribe("t");

        Assert.Equal("range", await joined.Task.WaitAsync(TimeSpan.FromSeconds(40), Token));
    }

    [Theory]
    [InlineData(ErrorCode.FencedMemberEpoch)]
    [InlineData(ErrorCode.CoordinatorNotAvailable)]
    public async Task A_member_that_is_fenced_or_outlives_its_session_loses_its_partitions_and_rejoins(ErrorCode code)
    {
        Channel<string> events = Channel.CreateUnbounded<string>();
        await using ScriptedBroker broker = new() { Topics = { ["t"] = 1 }, TopicId = new(Guid.AllBitsSet) };
        broker.On<IRequest>(ApiKey.OffsetFetch, _ => null);
        broker.On<ConsumerGroupHeartbeatRequest>(ApiKey.ConsumerGroupHeartbeat, request =>
        {
            ConsumerGroupHeartbeatResponse response = new() { MemberEpoch = 1, Assignment = new() };
            response.ErrorCode = request.MemberEpoch > 0 ? code : ErrorCode.None;
            response.Assignment.TopicPartitions.Add(new() { TopicId = broker.TopicId, Partitions = { 0 } });
            return response;
        });
        await using BrokerClient client = await broker.ConnectAsync(Token);
        TimeSpan session = TimeSpan.FromMilliseconds(400);
        await using var consumer = client.CreateConsumer<string, string>(
            new() { GroupId = "g", SessionTimeout = session, HeartbeatInterval = session / 4 });
        consumer.Rebalance = new()
        {
            OnAssigned = (_, token) => events.Writer.WriteAsync("assigned", token).AsTask(),
            OnLost = (_, token) => events.Writer.WriteAsync("lost", token).AsTask(),
        };

        consumer.Subscribe("t");

        Task<List<string>> seen = events.Reader.ReadAllAsync(Token).Take(3).ToListAsync(Token).AsTask();
        Assert.Equal(["assigned", "lost", "assigned"], await seen.WaitAsync(TimeSpan.FromSeconds(40), Token));
    }
}
