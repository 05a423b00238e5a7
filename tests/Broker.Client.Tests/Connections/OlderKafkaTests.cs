using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Xunit;

namespace Broker.Client.Tests.Connections;

public sealed class OlderKafkaTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Offsets_are_read_from_a_broker_without_batches_of_groups()
    {
        await using ScriptedBroker broker = new();
        (broker.MaxVersions[ApiKey.FindCoordinator], broker.MaxVersions[ApiKey.OffsetFetch]) = (3, 7);
        broker.On<FindCoordinatorRequest>(ApiKey.FindCoordinator, request => new FindCoordinatorResponse
        {
            ErrorCode = request.Key == "app" ? ErrorCode.None : ErrorCode.GroupAuthorizationFailed,
            NodeId = ScriptedBroker.Id,
            Host = broker.Address.Host,
            Port = broker.Address.Port,
        });
        broker.On<OffsetFetchRequest>(ApiKey.OffsetFetch, request =>
        {
            OffsetFetchResponse response = new();
            response.Topics.Add().Name = request.Topics is null ? request.GroupId : "";
            response.Topics[0].Partitions.Add().CommittedOffset = 7;
            return response;
        });
        await using BrokerClient client = await broker.ConnectAsync(Token);

        var (partition, offset) = Assert.Single(await client.Groups.ListOffsetsAsync("app", Token));
        var denied = await Assert.ThrowsAsync<RequestException>(() => client.Groups.ListOffsetsAsync("other", Token));

        Assert.Equal(("app", 7, ErrorCode.GroupAuthorizationFailed), (partition.Topic, offset.Value, denied.Code));
    }

    [Fact]
    public async Task A_topic_without_an_id_is_fetched_by_name()
    {
        await using ScriptedBroker broker = new() { Topics = { ["t"] = 1 } };
        TaskCompletionSource<string> fetched = new();
        broker.On<FetchRequest>(ApiKey.Fetch, request =>
        {
            fetched.TrySetResult(request.Topics[0].Topic);
            return null;
        });
        await using BrokerClient client = await broker.ConnectAsync(Token);
        await using Consumer consumer = client.CreateConsumer(new());
        await consumer.AssignAsync(
            new Dictionary<TopicPartition, StartPosition> { [new("t", 0)] = StartPosition.At(new Offset(0)) },
            Token);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(Token);
        Task reading = consumer.ReadAsync(stop.Token).FirstAsync(stop.Token).AsTask();

        Assert.Equal("t", await fetched.Task.WaitAsync(Token));

        await stop.CancelAsync();
        await Task.WhenAny(reading);
    }
}
