using Broker.Protocol;
using Xunit;

namespace Broker.Client.Tests.EndToEnd;

/// <summary>A compacted topic rejects records without a key, as schema validation does bad values.</summary>
[Trait("Tier", "Default")]
public sealed class InvalidRecordTests(SharedCluster shared) : ClusterTest(shared)
{
    private static readonly ProducerOptions UntilFlush = new() { Linger = TimeSpan.FromMinutes(1) };

    [Fact]
    public async Task Only_the_invalid_records_of_a_batch_fail_and_the_others_keep_their_order()
    {
        await using var producer = await StartAsync(partitions: 1);

        Task<RecordPosition> first = producer.SendAsync(Topic, "k", 1, Token);
        Task bad = producer.SendAsync(Topic, null, 2, Token);
        await producer.PostAsync(Topic, "k", 3, Token);
        Task last = producer.SendAsync(Topic, null, 4, Token);
        await producer.SendBatchAsync([new(Topic, "k", 5)], Token);
        await producer.FlushAsync(Token);

        var error = await Assert.ThrowsAsync<RequestException>(() => bad);
        Assert.Equal((ErrorCode.InvalidRecord, false), (error.Code, error.MayHaveBeenWritten));
        Assert.Equal(1, Assert.Single(error.RecordErrors).Index);
        Assert.Contains(error.RecordErrors[0].Message, error.Message, StringComparison.Ordinal);
        Assert.Contains("key", error.RecordErrors[0].Message, StringComparison.Ordinal);
        Assert.Equal(3, (await Assert.ThrowsAsync<RequestException>(() => last)).RecordErrors[0].Index);
        Assert.Equal(1, (await first).Offset.Value);
        Assert.Equal([0, 1, 3, 5], (await ValuesAsync(Topic)).ToList());
    }

    [Fact]
    public async Task A_batch_call_lists_its_invalid_records_by_their_index_in_the_call()
    {
        await using var producer = await StartAsync(partitions: 2);
        ProducerRecord<string, int>[] records =
            [.. Numbers(0, 8).Select(i => new ProducerRecord<string, int>(Topic, KeyOf(i), i) { Partition = i % 2 })];

        var error = await Assert.ThrowsAsync<RequestException>(() => producer.SendBatchAsync(records, Token));

        Assert.Equal([3, 6], error.RecordErrors.Select(each => each.Index));
        Assert.True(error.MayHaveBeenWritten);
        Assert.Equal([0, 0, 0, 1, 2, 4, 5, 7], (await ValuesAsync(Topic)).Order());

        static string? KeyOf(int index) => index is 3 or 6 ? null : $"k{index}";
    }

    [Fact]
    public async Task A_flush_reports_an_invalid_post_and_the_producer_keeps_its_id()
    {
        await using var producer = await StartAsync(partitions: 1);

        await producer.PostAsync(Topic, null, 1, Token);
        var error = await Assert.ThrowsAsync<RequestException>(() => producer.FlushAsync(Token));
        await producer.SendBatchAsync([new(Topic, "k", 2)], Token);

        Assert.Equal(0, Assert.Single(error.RecordErrors).Index);
        Assert.Equal([0, 2], (await ValuesAsync(Topic)).ToList());
        Assert.Single(await Client.Transactions.DescribeProducersAsync(First, Token));
    }

    [Fact]
    public async Task An_invalid_record_fails_its_whole_transaction()
    {
        await (await StartAsync(partitions: 1)).DisposeAsync();
        await using var producer = Client.CreateProducer<string, int>(UntilFlush with { TransactionalId = Topic });
        IBrokerTransaction transaction = await producer.BeginTransactionAsync(Token);
        await producer.PostAsync(Topic, "k", 1, Token);
        await producer.PostAsync(Topic, null, 2, Token);

        var error = await Assert.ThrowsAsync<RequestException>(() => transaction.CommitAsync(Token));

        Assert.Equal((ErrorCode.InvalidRecord, 1), (error.Code, Assert.Single(error.RecordErrors).Index));
        Assert.Equal(0, Assert.Single(await ValuesAsync(Topic)));
    }

    /// <summary>Writes the value 0 to each partition, so that later batches find its leader without a retry.</summary>
    private async Task<IBrokerProducer<string, int>> StartAsync(int partitions)
    {
        Dictionary<string, string?> configs = new() { ["cleanup.policy"] = "compact" };
        TopicSettings oneLeader = new() { Partitions = partitions, ReplicationFactor = 1, Configs = configs };
        await Client.Admin.CreateTopicAsync(Topic, oneLeader, Token);
        var producer = Client.CreateProducer<string, int>(UntilFlush);
        for (int partition = 0; partition < partitions; partition++)
            await producer.SendBatchAsync([new(Topic, "start", 0) { Partition = partition }], Token);
        return producer;
    }
}
