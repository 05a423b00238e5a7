using Confluent.Kafka;

namespace Broker.Interop.Tests.Clients;

/// <summary>Records that are written whole or not at all.</summary>
internal sealed partial class ConfluentClient
{
    public Task TransactAsync(
        string topic, string id, IReadOnlyList<(IReadOnlyList<string> Values, bool Commits)> transactions)
    {
        using IProducer<string, string> producer = Transactional(id);
        foreach ((IReadOnlyList<string> values, bool commits) in transactions)
        {
            producer.BeginTransaction();
            foreach (string value in values)
                producer.Produce(topic, new Message<string, string> { Key = value, Value = value });

            // Otherwise an abort discards the records, and can race with librdkafka adding their partition.
            producer.Flush(Limit);
            if (commits)
                producer.CommitTransaction(Limit);
            else
                producer.AbortTransaction(Limit);
        }

        return Task.CompletedTask;
    }

    /// <summary>At least so many values, in their order, and all that there are once those have been seen.</summary>
    public string[] ReadCommitted(string topic, int partitions, int count)
    {
        using IConsumer<string, string> consumer = new ConsumerBuilder<string, string>(new ConsumerConfig
        {
            BootstrapServers = bootstrap,
            GroupId = "reader",
            EnableAutoCommit = false,
            IsolationLevel = IsolationLevel.ReadCommitted,
        }).Build();
        consumer.Assign(Enumerable.Range(0, partitions).Select(i => new TopicPartitionOffset(topic, i, 0)));
        var values = new List<string>();
        while (consumer.Consume(values.Count < count ? 2 * Limit : TimeSpan.FromSeconds(1)) is { } record)
            values.Add(record.Message.Value);
        return [.. values.Order()];
    }

    private IProducer<string, string> Transactional(string id)
    {
        IProducer<string, string> producer = new ProducerBuilder<string, string>(
            new ProducerConfig { BootstrapServers = bootstrap, TransactionalId = id }).Build();
        producer.InitTransactions(Limit);
        return producer;
    }
}
