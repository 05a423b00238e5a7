using Broker.Chaos.Clients;
using Confluent.Kafka;
using TopicPartition = Broker.Model.TopicPartition;

namespace Broker.Chaos.Harness.Clients;

internal sealed class RdkafkaWriter(ProducerConfig settings) : IRecordWriter
{
    private readonly IProducer<Null, byte[]> _producer = new ProducerBuilder<Null, byte[]>(settings)
        .SetLogHandler(RdkafkaLog.Ignore).Build();

    public Task<long?> SendAsync(TopicPartition partition, long value) => SendAsync(partition, value, []);

    public async Task<long?> SendAsync(TopicPartition partition, long value, KeyValuePair<string, byte[]?>[] headers)
    {
        Confluent.Kafka.TopicPartition to = new(partition.Topic, partition.Partition);
        Headers all = [];
        Array.ForEach(headers, header => all.Add(header.Key, header.Value));
        try
        {
            DeliveryResult<Null, byte[]> done = await _producer.ProduceAsync(
                to, new Message<Null, byte[]> { Value = RecordValue.Write(value), Headers = all });
            return done.Offset.Value < 0 ? null : done.Offset.Value;
        }
        catch (ProduceException<Null, byte[]> refused) when (IsRefusal(refused.Error.Code))
        {
            throw new RefusedException(refused.Error.Reason, refused);
        }
        catch (KafkaException failure)
        {
            throw new InDoubtException(failure.Error.Reason, failure);
        }
    }

    public ValueTask DisposeAsync()
    {
        _producer.Dispose();
        return ValueTask.CompletedTask;
    }

    /// <summary>
    /// Codes that speak of the record itself. What librdkafka calls not persisted is not enough: it says so also after
    /// NOT_LEADER_OR_FOLLOWER, which does not tell whether the record was appended.
    /// A partition that the client has not heard of yet is refused before anything is sent; none is ever taken from a
    /// topic while somebody sends to it.
    /// </summary>
    private static bool IsRefusal(ErrorCode code) => code is
        ErrorCode.MsgSizeTooLarge or ErrorCode.InvalidRecord or ErrorCode.TopicException
        or ErrorCode.TopicAuthorizationFailed or ErrorCode.Local_QueueFull or ErrorCode.Local_UnknownPartition;
}
