using Broker.Chaos.Clients;
using Confluent.Kafka;
using TopicPartition = Broker.Model.TopicPartition;

namespace Broker.Chaos.Harness.Clients;

/// <summary>
/// Only a commit that was asked for can leave a doubt. Whatever fails before is certain not to be committed: it is
/// aborted here, or else by the coordinator, when the next producer with this transactional id begins or time runs out.
/// </summary>
internal sealed class RdkafkaTransactor(ProducerConfig settings) : ITransactor, ITransaction
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(10);

    /// <summary>
    /// For how long a call may take. The library does not always keep the limit that it is given: it may wait for ever
    /// for a coordinator that has been missing in the metadata (confluentinc/librdkafka#5511).
    /// </summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(15);

    private IProducer<Null, byte[]>? _producer;

    public async Task TransactAsync(Func<ITransaction, Task> act)
    {
        try
        {
            await BeginAsync();
            await act(this);
        }
        catch (Exception failure) when (failure is KafkaException or RefusedException or InDoubtException)
        {
            await AbortAsync();
            throw new RefusedException(failure.Message, failure);
        }

        try
        {
            await CallAsync(producer => producer.CommitTransaction(Limit));
        }
        catch (KafkaException failure)
        {
            await DisposeAsync();
            throw new InDoubtException(failure.Message, failure);
        }
    }

    public async Task<long?> SendAsync(TopicPartition partition, long value)
    {
        DeliveryResult<Null, byte[]> done = await _producer!.ProduceAsync(
            new Confluent.Kafka.TopicPartition(partition.Topic, partition.Partition),
            new Message<Null, byte[]> { Value = RecordValue.Write(value) });
        return done.Offset.Value < 0 ? null : done.Offset.Value;
    }

    public Task CommitOffsetsAsync(IGroupMember member)
    {
        (IEnumerable<TopicPartitionOffset> offsets, IConsumerGroupMetadata group) = ((RdkafkaMember)member).ToCommit();
        return CallAsync(producer => producer.SendOffsetsToTransaction(offsets, group, Limit));
    }

    /// <summary>Its end may never come either, and is not waited for any longer than a call.</summary>
    public async ValueTask DisposeAsync()
    {
        if (_producer is { } producer)
        {
            _producer = null;
            await Task.WhenAny(Task.Run(producer.Dispose), Task.Delay(Patience));
        }
    }

    private async Task BeginAsync()
    {
        if (_producer is null)
        {
            _producer = new ProducerBuilder<Null, byte[]>(settings).SetLogHandler(RdkafkaLog.Ignore).Build();
            await CallAsync(producer => producer.InitTransactions(Limit));
        }

        _producer.BeginTransaction();
    }

    private async Task AbortAsync()
    {
        try
        {
            await CallAsync(producer => producer.AbortTransaction(Limit));
        }
        catch (KafkaException)
        {
            // The next producer begins by having it aborted.
            await DisposeAsync();
        }
    }

    /// <summary>
    /// The library blocks its caller, so it gets a thread, and is left alone with it if it never ends.
    /// </summary>
    private async Task CallAsync(Action<IProducer<Null, byte[]>> call)
    {
        if (_producer is not { } producer)
        {
            throw new KafkaException(ErrorCode.Local_State);
        }

        Task called = Task.Run(() => call(producer));
        if (await Task.WhenAny(called, Task.Delay(Patience)) != called)
        {
            _producer = null;
            throw new KafkaException(ErrorCode.Local_TimedOut);
        }

        await called;
    }
}
