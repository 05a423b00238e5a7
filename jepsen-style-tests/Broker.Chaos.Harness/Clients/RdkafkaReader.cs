using System.Diagnostics;
using Broker.Chaos.Clients;
using Confluent.Kafka;
using TopicPartition = Broker.Model.TopicPartition;

namespace Broker.Chaos.Harness.Clients;

internal sealed class RdkafkaReader : IRecordReader
{
    private const int MostAtOnce = 500;

    private static readonly TimeSpan RetryBackoff = TimeSpan.FromMilliseconds(250);

    private readonly IConsumer<Ignore, byte[]> _consumer;

    private RdkafkaReader(ConsumerConfig settings) =>
        _consumer = new ConsumerBuilder<Ignore, byte[]>(settings).SetLogHandler(RdkafkaLog.Ignore).Build();

    /// <param name="settings">Of the consumer.</param>
    /// <param name="from">Where it begins.</param>
    /// <param name="patience">For how long the cluster may be asked where that is.</param>
    /// <exception cref="InDoubtException">Nobody said where a partition begins or ends.</exception>
    public static Task<RdkafkaReader> OpenAsync(
        ConsumerConfig settings, IReadOnlyDictionary<TopicPartition, long> from, TimeSpan patience) => Task.Run(() =>
    {
        RdkafkaReader reader = new(settings);
        try
        {
            reader.Assign(from, patience);
            return reader;
        }
        catch (KafkaException failure)
        {
            reader._consumer.Dispose();
            throw RdkafkaLibrary.ReadFailure(failure);
        }
    });

    // The library blocks its caller: it gets a thread for that.
    public Task<IReadOnlyList<ReadRecord>> PollAsync(TimeSpan wait) => Task.Run(() => Poll(wait));

    public async ValueTask DisposeAsync() => await Task.Run(_consumer.Dispose);

    /// <summary>
    /// At offsets, also where the beginning or the end is wanted. librdkafka 2.16 looks that up anew, and jumps there
    /// in the midst of reading, when a broker that was paused answers what it had been asked before.
    /// </summary>
    private void Assign(IReadOnlyDictionary<TopicPartition, long> from, TimeSpan patience)
    {
        List<TopicPartitionOffset> positions = [];
        foreach ((TopicPartition partition, long at) in from)
        {
            Confluent.Kafka.TopicPartition named = new(partition.Topic, partition.Partition);
            WatermarkOffsets? ends = at < 0 ? QueryEnds(named, patience) : null;
            positions.Add(new TopicPartitionOffset(named, at switch
            {
                Position.Beginning => ends!.Low,
                Position.End => ends!.High,
                _ => at,
            }));
        }

        _consumer.Assign(positions);
    }

    // The library sends this query to one broker only, and leaves the retry at the next leader to the application.
    private WatermarkOffsets QueryEnds(Confluent.Kafka.TopicPartition partition, TimeSpan timeout)
    {
        long started = Stopwatch.GetTimestamp();
        TimeSpan remaining = timeout;
        while (true)
        {
            try
            {
                return _consumer.QueryWatermarkOffsets(partition, remaining);
            }
            catch (KafkaException failure)
                when (failure.Error.Code is ErrorCode.NotLeaderForPartition or ErrorCode.LeaderNotAvailable)
            {
                remaining = timeout - Stopwatch.GetElapsedTime(started) - RetryBackoff;
                if (remaining <= TimeSpan.Zero)
                    throw;
                Thread.Sleep(RetryBackoff);
            }
        }
    }

    private IReadOnlyList<ReadRecord> Poll(TimeSpan wait)
    {
        List<ReadRecord> read = [];
        try
        {
            while (read.Count < MostAtOnce
                   && _consumer.Consume(read.Count == 0 ? wait : TimeSpan.Zero) is { } found)
            {
                TopicPartition partition = new(found.Topic, found.Partition.Value);
                read.Add(new ReadRecord(partition, found.Offset.Value, RecordValue.Read(found.Message.Value)));
            }

            return read;
        }
        catch (KafkaException failure)
        {
            throw RdkafkaLibrary.ReadFailure(failure);
        }
    }
}
