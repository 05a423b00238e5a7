using Broker.Client.Kafka;
using Broker.Client.Queues;
using Broker.Protocol.Records;
using Xunit;

namespace Broker.Client.Tests.EndToEnd;

[Trait("Tier", "Default")]
public sealed class RedriveTests(SharedCluster shared) : QueueTest(shared)
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Each_dead_letter_is_redriven_once_and_only_to_a_topic_of_the_group(bool asInApacheKafka)
    {
        await PrepareAsync(1, 0);
        await using var producer = Client.CreateProducer<string, int>();
        await producer.SendAsync(Dead, "not a dead letter", -1, Token);
        ProducerRecord<string, int> job = new(Topic, "key", 0) { Headers = [new("h", [1])] };
        await producer.SendBatchAsync(
            [.. Numbers(0, 1500).Select(i => job.WithTimeToLive(TimeSpan.Zero) with { Value = i })], Token);
        await using var consumer = Join();
        var redriven = consumer.ReadBatchesAsync(500, Token).SelectMany(batch => batch).Take(1500)
            .ToListAsync(Token).AsTask();
        var headers = (await DeadLettersAsync(1501))[^1].Headers;

        Assert.Equal(new(Dead, 1500, 1, true), await RedriveAsync(new() { DryRun = true }));
        await Assert.ThrowsAsync<RequestException>(() => RedriveAsync(new() { TargetTopic = "missing" }));
        Assert.Equal(new(Dead, 3, 1, false), await RedriveAsync(new() { MaxRecords = 3 }));
        Assert.Equal(new(Dead, 1497, 0, true), await RedriveAsync(new()));
        Assert.Equal(new(Dead, 0, 0, true), await RedriveAsync(new()));
        Assert.Equal(Numbers(0, 1500), (await redriven).Select(record => record.Value).Order());
        Assert.All(await redriven, record => Assert.Equal(("key", "h"), (record.Key, record.Headers.Single().Key)));

        await producer.SendAsync(
            new(Dead, null, 0) { Headers = [.. headers, new(QueueHeaders.DeadLetterTopic, [.. "other"u8])] }, Token);
        var forged = await Assert.ThrowsAsync<RequestException>(() => RedriveAsync(new()));
        Assert.Contains("'other', which the group does not read", forged.Message, StringComparison.Ordinal);

        Task<RedriveResult> RedriveAsync(RedriveOptions how) => asInApacheKafka
            ? Redrive.RunAsync(Client, Topic, how, Token)
            : Client.Queues.RedriveAsync(Topic, how, Token);
    }
}
