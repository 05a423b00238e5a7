using Broker.Model;
using Broker.Protocol;
using Xunit;

namespace Broker.Client.Tests.EndToEnd;

public sealed class ReadingTests(SharedCluster shared) : ClusterTest(shared)
{
    [Fact]
    public async Task A_read_resumes_at_an_interrupted_record_and_after_a_finished_one()
    {
        await FillAsync(1, 100);
        await using Consumer consumer = Client.CreateConsumer();
        await Assert.ThrowsAsync<InvalidOperationException>(() => consumer.ReadAsync(Token).FirstAsync(Token).AsTask());
        await consumer.AssignAsync(FromStart(1), Token);
        using CancellationTokenSource cancel = new();

        List<ConsumedRecord> read = await consumer.ReadAsync(Token).Take(10).ToListAsync(Token);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(async () =>
        {
            await foreach (ConsumedRecord record in consumer.ReadAsync(cancel.Token))
            {
                read.Add(record);
                await cancel.CancelAsync();
            }
        });
        read.Add(await consumer.ReadAsync(Token).FirstAsync(Token));

        Assert.Equal([.. Numbers(0, 10), 9, 10], read.Select(record => (int)record.Offset.Value));
    }

    [Theory]
    [InlineData(4096)]
    [InlineData(8 << 20)]
    public async Task Partitions_with_a_backlog_take_turns(int maxBytes)
    {
        await FillAsync(8, 40_000);
        TopicDescription topic = await Client.Admin.DescribeTopicAsync(Topic, Token);
        await using Consumer consumer = Client.CreateConsumer(new() { MaxBytes = maxBytes });
        await consumer.AssignAsync(FromStart(8), Token);

        List<ConsumedRecord> read = await consumer.ReadAsync(Token).Take(40_000).ToListAsync(Token);

        // Compared per leader, because brokers respond at different times.
        foreach (var ofLeader in read.GroupBy(record => topic.Partitions[record.Partition.Partition].Leader))
        {
            Assert.Equal(
                ofLeader.DistinctBy(record => record.Partition).Count(),
                ofLeader.Take(ofLeader.Count() / 4).DistinctBy(record => record.Partition).Count());
        }
    }

    [Fact]
    public async Task Seek_pause_position_lag_and_reassignment()
    {
        await FillAsync(2, 20);
        TopicPartition second = new(Topic, 1);
        await using var consumer = Client.CreateConsumer<string, int>();
        await consumer.AssignAsync([First], Token);
        Assert.Equal([0, 2], (await ProcessAsync(consumer, 2)).ToList());
        Assert.Equal(new Offset(2), await consumer.PositionAsync(First, Token));
        Assert.Equal(8, await consumer.LagAsync(First, Token));

        await consumer.AssignAsync([First, second], Token);
        consumer.Pause(First);
        Assert.Equal([1, 3], (await ProcessAsync(consumer, 2)).ToList());
        consumer.Seek(second, StartPosition.At(new Offset(9)));
        Assert.Equal([19], (await ProcessAsync(consumer, 1)).ToList());
        consumer.Resume(First);
        Assert.Equal([4], (await ProcessAsync(consumer, 1)).ToList());

        await consumer.AssignAsync([second], Token);
        consumer.Seek(second, StartPosition.Earliest);
        Assert.Equal([1], (await ProcessAsync(consumer, 1)).ToList());
        Assert.Throws<InvalidOperationException>(() => consumer.Seek(First, StartPosition.Earliest));
    }

    [Fact]
    public async Task An_offset_outside_the_log_follows_the_reset_policy()
    {
        await FillAsync(1, 3);
        Dictionary<TopicPartition, StartPosition> beyond = new() { [First] = StartPosition.At(new Offset(50)) };
        await using var resetting = Client.CreateConsumer<string, int>();
        await using Consumer strict = Client.CreateConsumer();
        await resetting.AssignAsync(beyond, Token);
        await strict.AssignAsync(beyond, Token);

        Assert.Equal(Numbers(0, 3), await TakeAsync(resetting, 3));
        var error = await Assert.ThrowsAsync<RequestException>(() => strict.ReadAsync(Token).AnyAsync(Token).AsTask());
        Assert.Equal((ErrorCode.OffsetOutOfRange, First), (error.Code, error.Partition));
    }

    [Fact]
    public async Task An_undecodable_record_is_reported_until_it_is_skipped()
    {
        await FillAsync(1, 2);
        await using var text = Client.CreateProducer<string, string>();
        await text.SendAsync(Topic, null, "not a number", Token);
        await WriteAsync(1, [3]);
        await using var consumer = Client.CreateConsumer<string, int>();
        await consumer.AssignAsync([First], Token);

        Assert.Equal(2, (await consumer.ReadBatchesAsync(Token).SelectMany(b => b).Take(2).ToListAsync(Token)).Count);
        consumer.StoreOffset(First, new(2));
        await Assert.ThrowsAsync<RecordDeserializationException>(() => TakeAsync(consumer, 1).AsTask());
        var error = await Assert.ThrowsAsync<RecordDeserializationException>(() => TakeAsync(consumer, 1).AsTask());
        Assert.Equal((First, new Offset(2)), (error.Record.Partition, error.Record.Offset));
        Assert.Equal("not a number"u8.ToArray(), error.Record.Value);
        consumer.Skip(error);

        Assert.Equal(Numbers(3, 1), await TakeAsync(consumer, 1));
    }

    [Fact]
    public async Task Every_rack_reads_all_records()
    {
        await FillAsync(3, 30);

        foreach (int id in Numbers(1, 3))
            Assert.Equal(Numbers(0, 30), (await ValuesAsync(Topic, new() { Rack = $"rack-{id}" })).Order());
    }

    private Dictionary<TopicPartition, StartPosition> FromStart(int partitions) =>
        Numbers(0, partitions).ToDictionary(index => new TopicPartition(Topic, index), _ => StartPosition.Earliest);
}
