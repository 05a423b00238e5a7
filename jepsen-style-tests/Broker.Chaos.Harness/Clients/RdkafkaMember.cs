using Broker.Chaos.Clients;
using Confluent.Kafka;
using TopicPartition = Broker.Model.TopicPartition;

namespace Broker.Chaos.Harness.Clients;

internal sealed class RdkafkaMember : IGroupMember
{
    private const int MostAtOnce = 500;

    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan EndLimit = TimeSpan.FromMinutes(1);

    private readonly IConsumer<Ignore, byte[]> _consumer;
    private readonly Dictionary<TopicPartition, (long First, long Next)> _uncommitted = [];
    private readonly List<ReadRecord> _read = [];

    /// <summary>
    /// The member and the generation in which it reads. Asked for later, the library would say what is true then, and
    /// one that was thrown out of its group could commit all the same.
    /// </summary>
    private IConsumerGroupMetadata? _group;

    /// <summary>
    /// Closing can still deliver an assignment. librdkafka may then have no group metadata, and Confluent.Kafka passes
    /// that null pointer back to it, which ends the process.
    /// </summary>
    private volatile bool _isEnding;

    public RdkafkaMember(ConsumerConfig settings, IEnumerable<string> topics)
    {
        // The library calls these while it is polled, on the thread that polls.
        _consumer = new ConsumerBuilder<Ignore, byte[]>(settings)
            .SetLogHandler(RdkafkaLog.Ignore)
            .SetPartitionsAssignedHandler((consumer, _) => _group = _isEnding ? null : consumer.ConsumerGroupMetadata)
            .SetPartitionsRevokedHandler((_, revoked) => GiveUp(revoked))
            .SetPartitionsLostHandler((_, lost) => GiveUp(lost))
            .Build();
        _consumer.Subscribe(topics);
    }

    public IReadOnlyDictionary<TopicPartition, long> Uncommitted =>
        _uncommitted.ToDictionary(each => each.Key, each => each.Value.Next);

    public Task<IReadOnlyList<ReadRecord>> PollAsync(TimeSpan wait) => Task.Run(() => Poll(wait));

    public Task CommitAsync() => TryAsync(() =>
    {
        _consumer.Commit(NextOffsets());
        _uncommitted.Clear();
        return true;
    });

    /// <summary>What <see cref="Uncommitted"/> says, and as whom the group knows this member.</summary>
    public (IEnumerable<TopicPartitionOffset> Offsets, IConsumerGroupMetadata Group) ToCommit() =>
        ([.. NextOffsets()], _group!);

    public void Settle() => _uncommitted.Clear();

    public Task RewindAsync() => TryAsync(() =>
    {
        foreach ((TopicPartition partition, (long first, _)) in _uncommitted)
        {
            _consumer.Seek(new TopicPartitionOffset(Theirs(partition), first));
        }

        _uncommitted.Clear();
        return true;
    });

    public Task<IReadOnlyDictionary<TopicPartition, long>> CommittedAsync(IEnumerable<TopicPartition> partitions) =>
        TryAsync<IReadOnlyDictionary<TopicPartition, long>>(() => _consumer.Committed(partitions.Select(Theirs), Limit)
            .ToDictionary(each => Ours(each.TopicPartition), each => Math.Max(-1, each.Offset.Value)));

    public async ValueTask DisposeAsync()
    {
        _isEnding = true;
        try
        {
            await Task.Run(End).WaitAsync(EndLimit);
        }
        catch (TimeoutException)
        {
            // It happens that one never comes back from its end. It is left to the end of this program.
        }
    }

    // Only closing it says goodbye to the group.
    public async ValueTask DieAsync()
    {
        _isEnding = true;
        await Task.Run(_consumer.Dispose);
    }

    private IReadOnlyList<ReadRecord> Poll(TimeSpan wait)
    {
        _read.Clear();
        try
        {
            while (_read.Count < MostAtOnce && _consumer.Consume(_read.Count == 0 ? wait : TimeSpan.Zero) is { } found)
            {
                Take(new ReadRecord(
                    Ours(found.TopicPartition), found.Offset.Value, RecordValue.Read(found.Message.Value)));
            }

            return [.. _read];
        }
        catch (KafkaException failure)
        {
            throw RdkafkaLibrary.ReadFailure(failure);
        }
    }

    private void End()
    {
        try
        {
            _consumer.Close();
        }
        catch (KafkaException)
        {
            // It can't say goodbye: the group finds out by itself.
        }

        _consumer.Dispose();
    }

    private void Take(ReadRecord record)
    {
        _read.Add(record);
        long first = _uncommitted.TryGetValue(record.Partition, out var known) ? known.First : record.Offset;
        _uncommitted[record.Partition] = (first, record.Offset + 1);
    }

    private IEnumerable<TopicPartitionOffset> NextOffsets() =>
        _uncommitted.Select(each => new TopicPartitionOffset(Theirs(each.Key), each.Value.Next));

    private void GiveUp(IEnumerable<TopicPartitionOffset> partitions)
    {
        foreach (TopicPartition gone in partitions.Select(each => Ours(each.TopicPartition)))
        {
            _uncommitted.Remove(gone);
            _read.RemoveAll(record => record.Partition == gone);
        }
    }

    private static Task<T> TryAsync<T>(Func<T> act) => Task.Run(() =>
    {
        try
        {
            return act();
        }
        catch (KafkaException failure)
        {
            throw RdkafkaLibrary.ReadFailure(failure);
        }
    });

    private static Confluent.Kafka.TopicPartition Theirs(TopicPartition ours) => new(ours.Topic, ours.Partition);

    private static TopicPartition Ours(Confluent.Kafka.TopicPartition theirs) =>
        new(theirs.Topic, theirs.Partition.Value);
}
