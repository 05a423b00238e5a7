using Broker.Client;
using Broker.Model;
using Broker.Tiering.Tests.Uploads;
using static Broker.Tiering.Tests.Uploads.TieredTopic;

namespace Broker.Tiering.Tests.Reads;

public sealed class DownloadRateTests
{
    private const string Rate = "remote.log.manager.fetch.max.bytes.per.second";

    [Fact]
    public async Task A_low_rate_holds_back_a_reader_until_it_is_removed()
    {
        await using TieredTopic topic = await StartAsync(1);
        await topic.WriteAsync(10);
        await topic.UntilOffsetsAsync(0, 10);
        await topic.Client.BrokerConfigs.AlterAsync(null, new Dictionary<string, string?> { [Rate] = "1" }, [], Token);
        await using var consumer = topic.Client.CreateConsumer<byte[], byte[]>(new());
        await consumer.AssignAsync(
            new Dictionary<TopicPartition, StartPosition> { [Only] = StartPosition.Earliest }, Token);
        var first = consumer.ReadAsync(Token).FirstAsync(Token).AsTask();

        // At this rate the download would take minutes.
        await Task.Delay(TimeSpan.FromSeconds(2), Token);
        Assert.False(first.IsCompleted);
        await topic.Client.BrokerConfigs.AlterAsync(null, new Dictionary<string, string?>(), [Rate], Token);
        Assert.Equal(Offset.Zero, (await first.WaitAsync(TimeSpan.FromSeconds(30), Token)).Offset);
    }
}
