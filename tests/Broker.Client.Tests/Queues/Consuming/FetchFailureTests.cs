using Broker.Client.Queues.Consuming;
using Broker.Client.Tests.Threads;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Xunit;

namespace Broker.Client.Tests.Queues.Consuming;

public sealed class FetchFailureTests
{
    private volatile ErrorCode _error;

    [Theory]
    [InlineData(ErrorCode.KafkaStorageError, false)]
    [InlineData(ErrorCode.KafkaStorageError, true)]
    [InlineData(ErrorCode.NotLeaderOrFollower, false)]
    [InlineData(ErrorCode.FencedStateEpoch, false)]
    public async Task A_partition_is_unreadable_while_its_leader_responds_with_an_error(ErrorCode error, bool isBusy)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        limit.CancelAfter(TimeSpan.FromSeconds(60));
        await using ScriptedBroker broker = new() { Topics = { ["t"] = 2 }, TopicId = MemoryCluster.IdOf(1) };
        _error = error;
        Serve(broker, isBusy);
        await using BrokerClient client = await broker.ConnectAsync(limit.Token);
        await using var consumer =
            (QueueConsumer<byte[], byte[]>)client.CreateQueueConsumer<byte[], byte[]>(new() { GroupId = "g" });
        consumer.Subscribe("t");
        Task reading = AcceptAllAsync();

        string? problem;
        while ((problem = consumer.FindUnreadable(TimeSpan.FromMilliseconds(200))) is null)
            await Task.Delay(10, limit.Token);
        Assert.StartsWith("t-1 could not be read", problem);

        _error = ErrorCode.None;
        while (consumer.FindUnreadable(TimeSpan.Zero) is not null)
            await Task.Delay(10, limit.Token);
        await limit.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => reading);

        async Task AcceptAllAsync()
        {
            await foreach (var record in consumer.ReadAsync(limit.Token))
                record.Accept();
        }
    }

    [Fact]
    public async Task An_exclusive_consumer_fails_if_the_broker_does_not_confirm_its_support()
    {
        CancellationToken token = TestContext.Current.CancellationToken;
        await using ScriptedBroker kafka = new() { Topics = { ["t"] = 2 }, TopicId = MemoryCluster.IdOf(1) };
        Serve(kafka, isBusy: false);
        await using BrokerClient client = await kafka.ConnectAsync(token);
        await using var consumer =
            client.CreateQueueConsumer<byte[], byte[]>(new() { GroupId = "g", Exclusive = true });
        consumer.Subscribe("t");

        var error =
            await Assert.ThrowsAsync<RequestException>(async () => await consumer.ReadAsync(token).FirstAsync(token));

        Assert.Contains("can't have an exclusive consumer", error.Message);
    }

    /// <param name="isBusy">Partition 0 fills most responses, so that partition 1 is not read for them.</param>
    private void Serve(ScriptedBroker broker, bool isBusy)
    {
        (int fetches, long next) = (0, 0);
        broker.On<ShareGroupHeartbeatRequest>(ApiKey.ShareGroupHeartbeat, _ =>
        {
            ShareGroupHeartbeatResponse response = new() { MemberEpoch = 1, HeartbeatIntervalMs = 5000 };
            response.Assignment = new();
            response.Assignment.TopicPartitions.Add(new() { TopicId = broker.TopicId, Partitions = { 0, 1 } });
            return response;
        });
        broker.On<ShareAcknowledgeRequest>(ApiKey.ShareAcknowledge, _ =>
        {
            ShareAcknowledgeResponse response = new();
            response.Responses.Add().TopicId = broker.TopicId;
            response.Responses[0].Partitions.Add();
            return response;
        });
        broker.On<ShareFetchRequest>(ApiKey.ShareFetch, _ =>
        {
            ShareFetchResponse response = new();
            ErrorCode error = _error;
            if (error == ErrorCode.None)
                return response;
            response.Responses.Add().TopicId = broker.TopicId;
            ShareFetchResponse.PartitionData data = response.Responses[0].Partitions.Add();
            if (isBusy && ++fetches % 50 != 0)
            {
                data.Records = new ReadOnlyMemory<byte>(MemoryCluster.Batch(next, 1));
                data.AcquiredRecords.Add(new() { FirstOffset = next, LastOffset = next++, DeliveryCount = 1 });
            }
            else
            {
                (data.PartitionIndex, data.ErrorCode, data.Records) = (1, error, ReadOnlyMemory<byte>.Empty);
            }

            return response;
        });
    }
}
