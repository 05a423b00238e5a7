using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Tests.Node;
using Xunit;

namespace Broker.Server.Tests.Recovery;

/// <summary>Idempotent producers that keep running through a recovery.</summary>
public sealed class RecoveredProducerTests
{
    private const string Orders = "orders";

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_producer_continues_in_order_after_its_lost_batches(bool bumpsEpoch)
    {
        await using RecoveredBroker broker = await RecoveredBroker.StartAsync(Orders);
        WireProducer producer = await WireProducer.StartAsync(broker, null);
        ProduceRequest survived = producer.Next(Orders, "survived");
        Assert.Equal(ErrorCode.None, await producer.SendAsync(survived));
        await broker.SaveAsync();
        if (bumpsEpoch)
            producer.BumpEpoch();
        await producer.WriteAsync(Orders, "lost");
        await broker.RecoverAsync(Orders);
        Assert.Equal(ErrorCode.None, await producer.SendAsync(survived));

        // The second batch arrives first, as when an election has failed the other.
        (ProduceRequest first, ProduceRequest second) = (producer.Next(Orders, "1"), producer.Next(Orders, "2"));
        using (KafkaClient client = await KafkaClient.ConnectAsync(broker.Cluster[1].Address))
        {
            List<ErrorCode> errors = [];
            foreach (ProduceRequest request in new[] { second, first, second, first, second })
                errors.Add(TopicClient.AnswerIn(await client.AskAsync(request, 7)).ErrorCode);
            const ErrorCode Retry = ErrorCode.NotLeaderOrFollower;
            Assert.Equal([Retry, Retry, Retry, ErrorCode.None, ErrorCode.None], errors);
        }

        Assert.Equal(ErrorCode.None, await producer.SendAsync(first));
        producer.Next(Orders, "skipped");
        Assert.Equal(ErrorCode.OutOfOrderSequenceNumber, await producer.SendAsync(producer.Next(Orders, "4")));
        Assert.Equal(["survived", "1", "2"], await broker.ReadCommittedAsync(Orders));
    }

    [Fact]
    public async Task Two_recoveries_from_one_state_assign_different_producer_ids()
    {
        await using RecoveredBroker broker = await RecoveredBroker.StartAsync(Orders);
        await broker.SaveAsync();
        List<ProducerId> ids = [(await WireProducer.StartAsync(broker, null)).Id];
        for (int i = 0; i < 2; i++)
        {
            await broker.RecoverCopyAsync();
            ids.Add((await WireProducer.StartAsync(broker, null)).Id);
        }

        // Blocks and reserves are assigned in either order.
        Assert.All(ids.Order().Zip(ids.Order().Skip(1)), pair => Assert.InRange(
            pair.Second.Value - pair.First.Value, 2_000_000, long.MaxValue));
    }
}
