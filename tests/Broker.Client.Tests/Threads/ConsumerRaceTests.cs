using Broker.Interleaving;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Xunit;
using static Broker.Client.Tests.Threads.MemoryCluster;

namespace Broker.Client.Tests.Threads;

public sealed class ConsumerRaceTests
{
    private const int Records = 6;

    [Fact]
    public void Commits_follow_processing_until_disposal() => Interleavings.Explore(seeds: 40, scenario: async run =>
    {
        MemoryCluster cluster = new(run);
        (long processed, long committed, int last) = (0, 0, run.Random.Next(2, Records + 1));
        List<(long Offset, long Processed)> commits = [];
        cluster.Broker.On<OffsetCommitRequest>(ApiKey.OffsetCommit, request =>
        {
            commits.Add((committed = request.Topics[0].Partitions[0].CommittedOffset, processed));
            return new OffsetCommitResponse();
        });
        var consumer = await OpenAsync(cluster, new() { GroupId = "g", AutoCommitInterval = TimeSpan.FromSeconds(1) });
        Task reading = run.Start(async () =>
        {
            await foreach (var record in consumer.ReadAsync(Never))
                Assert.Equal(processed++, record.Value![0]);
        });

        run.WaitUntil(() => processed > 0);
        await run.Together(() => consumer.Pause(Partition), () => run.Time.Advance(TimeSpan.FromSeconds(1)));
        consumer.Resume(Partition);
        run.WaitUntil(() => processed >= last);
        await Task.WhenAll(consumer.DisposeAsync().AsTask(), reading);

        Assert.All(commits, commit => Assert.InRange(commit.Offset, 0, commit.Processed));
        Assert.Equal(commits.Order(), commits);
        Assert.InRange(committed, processed - 1, processed);
    });

    [Fact]
    public void A_seek_discards_what_was_fetched() => Interleavings.Explore(seeds: 40, scenario: async run =>
    {
        MemoryCluster cluster = new(run);
        await using var consumer = await OpenAsync(cluster, new());
        await using var records = consumer.ReadAsync(Never).GetAsyncEnumerator(Never);
        await ExpectAsync(0);

        await Task.WhenAll(
            run.Start(async () => Assert.True(await records.MoveNextAsync())),
            run.Start(() => consumer.Seek(Partition, StartPosition.At(Offset.Zero))),
            run.Random.Next(3) == 0 ? run.Start(cluster.Disconnect) : Task.CompletedTask);

        Assert.True(records.Current.Value is [0 or 1]);
        for (int next = records.Current.Offset.Value == 0 ? 1 : 0; next < Records; next++)
            await ExpectAsync(next);

        async Task ExpectAsync(int value)
        {
            Assert.True(await records.MoveNextAsync());
            Assert.Equal(value, records.Current.Value![0]);
        }
    });

    [Fact]
    public void Queue_readers_acknowledge_each_record_once() => Interleavings.Explore(seeds: 30, scenario: async run =>
    {
        MemoryCluster cluster = new(run);
        List<long> accepted = [];
        List<int> epochs = [];
        ServeQueue(cluster.Broker, accepted, epochs);
        var consumer = cluster.Client.CreateQueueConsumer(new() { GroupId = "g" });
        consumer.Subscribe("t");

        await Task.WhenAll(
            run.Start(ReadAsync),
            run.Start(async () =>
            {
                await ReadAsync();
                Assert.Equal(0, await consumer.FlushAsync(Never));
            }));
        await consumer.DisposeAsync();

        Assert.Equal([0, 1, 2, 3, 4, 5], accepted.Order());
        Assert.Equal([.. Enumerable.Range(0, epochs.Count - 1), -1], epochs);

        async Task ReadAsync()
        {
            for (int i = 0; i < Records / 2; i++)
            {
                var record = Assert.Single(await consumer.ReceiveAsync(1, TimeSpan.FromSeconds(5), Never));
                Assert.Equal(record.Offset.Value, record.Record.Value![0]);
                await run.Together(
                    () => record.Lock.Acknowledge(AckType.Accept),
                    () => record.Lock.Acknowledge(AckType.Renew),
                    () => run.Time.Advance(TimeSpan.FromMilliseconds(11)));
            }
        }
    });

    private static async Task<IBrokerConsumer<byte[], byte[]>> OpenAsync(MemoryCluster cluster, ConsumerOptions options)
    {
        cluster.Broker.Waits = request => request is FetchRequest fetch && OffsetOf(fetch) >= Records;
        cluster.Broker.On<FetchRequest>(ApiKey.Fetch, request =>
        {
            FetchResponse response = new();
            FetchResponse.FetchableTopicResponse topic = response.Responses.Add();
            (topic.Topic, topic.TopicId) = ("t", cluster.Broker.TopicId);
            if (OffsetOf(request) < Records)
                topic.Partitions.Add().Records = new ReadOnlyMemory<byte>(Batch(OffsetOf(request) / 2 * 2, 2));
            return response;
        });
        var consumer = cluster.Client.CreateConsumer<byte[], byte[]>(options);
        await consumer.AssignAsync(
            new Dictionary<TopicPartition, StartPosition> { [Partition] = StartPosition.At(Offset.Zero) }, Never);
        return consumer;

        static long OffsetOf(FetchRequest request) => request.Topics[0].Partitions[0].FetchOffset;
    }

    private static void ServeQueue(ScriptedBroker broker, List<long> accepted, List<int> epochs)
    {
        long next = 0;
        broker.Waits = request => request is ShareFetchRequest && next == Records;
        broker.On<ShareGroupHeartbeatRequest>(ApiKey.ShareGroupHeartbeat, _ =>
        {
            ShareGroupHeartbeatResponse response = new() { MemberEpoch = 1, HeartbeatIntervalMs = 5000 };
            response.Assignment = new();
            response.Assignment.TopicPartitions.Add(new() { TopicId = broker.TopicId, Partitions = { 0 } });
            return response;
        });
        broker.On<ShareFetchRequest>(ApiKey.ShareFetch, request =>
        {
            epochs.Add(request.ShareSessionEpoch);
            ShareFetchResponse response = new();
            if (next == Records)
                return response;
            response.Responses.Add().TopicId = broker.TopicId;
            ShareFetchResponse.PartitionData data = response.Responses[0].Partitions.Add();
            data.Records = new ReadOnlyMemory<byte>(Batch(next, 2));
            data.AcquiredRecords.Add(new() { FirstOffset = next, LastOffset = next + 1, DeliveryCount = 1 });
            next += 2;
            return response;
        });
        broker.On<ShareAcknowledgeRequest>(ApiKey.ShareAcknowledge, request =>
        {
            epochs.Add(request.ShareSessionEpoch);
            accepted.AddRange(
                from topic in request.Topics
                from range in topic.Partitions[0].AcknowledgementBatches
                where range.AcknowledgeTypes[0] == (sbyte)AckType.Accept
                from index in Enumerable.Range(0, (int)(range.LastOffset - range.FirstOffset + 1))
                select range.FirstOffset + index);
            ShareAcknowledgeResponse response = new();
            response.Responses.Add().TopicId = broker.TopicId;
            response.Responses[0].Partitions.Add();
            return response;
        });
    }
}
