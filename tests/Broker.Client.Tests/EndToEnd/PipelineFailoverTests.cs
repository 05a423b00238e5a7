using Broker.Model;
using Broker.Testing;
using Xunit;

namespace Broker.Client.Tests.EndToEnd;

[Trait("Tier", "Default")]
public sealed class PipelineFailoverTests
{
    private const int Partitions = 27;

    [Fact]
    public async Task Pipelined_batches_and_fetch_sessions_keep_order_while_each_broker_fails()
    {
        using CancellationTokenSource deadline = new(TimeSpan.FromMinutes(3));
        CancellationToken token = deadline.Token;
        await using TestCluster cluster = await TestCluster.StartAsync(3, token);
        await cluster.CreateTopicAsync("t", Partitions, token);
        await using BrokerClient client = await cluster.ConnectAsync(token);
        await using var producer = client.CreateProducer<string, int>(new() { BatchBytes = 200, BufferBytes = 99_000 });
        await using var consumer = client.CreateConsumer<string, int>();
        await consumer.AssignAsync(Enumerable.Range(0, Partitions).Select(i => new TopicPartition("t", i)), token);
        (int[] sent, int[] read) = (new int[Partitions], new int[Partitions]);
        Task faults = FailEachBrokerAsync();

        for (int i = 0; !faults.IsCompleted; i = (i + 1) % Partitions)
            await producer.PostAsync(new("t", null, sent[i]++) { Partition = i }, token);
        await faults;
        await producer.FlushAsync(token);
        await ReadUpToAsync(sent);

        Assert.Equal(sent, read);
        var ends = await client.Partitions.ListOffsetsAsync(consumer.Assignment, StartPosition.Latest, token: token);
        Assert.Equal(sent.Sum(), ends.Values.Sum(end => end.Value));

        // Each broker stays down until every partition has delivered records that were sent after it failed.
        async Task FailEachBrokerAsync()
        {
            for (int id = 1; id <= 3; id++)
            {
                await ReadUpToAsync([.. sent.Select(count => count + 100)]);
                await (id == 2 ? cluster[id].StopAsync() : cluster[id].KillAsync());
                await ReadUpToAsync([.. sent.Select(count => count + 100)]);
                if (id < 3)
                    await cluster[id].RestartAsync(token);
            }
        }

        async Task ReadUpToAsync(int[] counts)
        {
            await using var records = consumer.ReadAsync(token).GetAsyncEnumerator(token);
            while (read.Where((count, i) => count < counts[i]).Any() && await records.MoveNextAsync())
            {
                Assert.Equal(read[records.Current.Partition.Partition]++, records.Current.Value);
                consumer.StoreOffset(records.Current.Partition, records.Current.Offset + 1);
            }
        }
    }
}
