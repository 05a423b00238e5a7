using Broker.Chaos.Clients;
using Broker.Chaos.Harness.Clients;
using Confluent.Kafka;

namespace Broker.Chaos.Harness.Failovers;

/// <summary>Commits rising offsets for a group without members, each with an answer.</summary>
internal sealed class OffsetCommitter(RdkafkaLibrary library, string topic)
{
    private readonly IConsumer<Ignore, Ignore> _consumer = new ConsumerBuilder<Ignore, Ignore>(
        new ConsumerConfig(library.Settings()) { GroupId = "failover", EnableAutoCommit = false })
        .SetLogHandler(RdkafkaLog.Ignore).Build();

    private long _offset;

    public Task CommitAsync() => Task.Run(() =>
    {
        try
        {
            _consumer.Commit([new TopicPartitionOffset(topic, 0, _offset++)]);
        }
        catch (KafkaException failure)
        {
            throw new InDoubtException(failure.Error.Reason, failure);
        }
    });
}
