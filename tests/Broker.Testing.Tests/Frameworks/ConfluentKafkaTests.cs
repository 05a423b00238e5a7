using Confluent.Kafka;
using Xunit;

namespace Broker.Testing.Tests.Frameworks;

[Trait("Tier", "Default")]
public sealed class ConfluentKafkaTests
{
    [Fact(Timeout = 240_000)]
    public async Task No_record_is_lost_or_repeated_through_a_leader_kill()
    {
        CancellationToken token = TestContext.Current.CancellationToken;
        // <snippet>
        await using TestCluster cluster = await TestCluster.StartAsync(brokers: 3, token);
        await cluster.CreateTopicAsync("orders", partitions: 1, token);
        using var producer = new ProducerBuilder<Null, int>(
            new ProducerConfig { BootstrapServers = cluster.BootstrapServers, EnableIdempotence = true }).Build();

        for (int order = 0; order < 10; order++)
        {
            await producer.ProduceAsync("orders", new() { Value = order }, token);
            if (order == 4)
                await cluster.KillLeaderAsync("orders", partition: 0, token);
        }

        using var consumer = new ConsumerBuilder<Null, int>(new ConsumerConfig
        {
            BootstrapServers = cluster.BootstrapServers,
            GroupId = "billing",
            AutoOffsetReset = AutoOffsetReset.Earliest,
        }).Build();
        consumer.Subscribe("orders");
        for (int order = 0; order < 10; order++)
            Assert.Equal(order, consumer.Consume(token).Message.Value);
        consumer.Close();
        // </snippet>
    }
}
