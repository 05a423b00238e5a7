using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Compression;
using Broker.Protocol.Messages;
using Broker.Protocol.Records;

namespace Broker.Comparison.Steps;

/// <summary>Plain and idempotent writes, and the deletion of records.</summary>
internal sealed class Writes(Session session, Topics topics)
{
    /// <summary>Batches have timestamps within ten milliseconds from here.</summary>
    public const long FirstTimestamp = 1_000;

    private readonly Dictionary<(string, int), long> _ends = [];
    private readonly Producer _idempotent = new();

    public bool HasDeleted { get; private set; }

    private Dice Dice => session.Dice;

    /// <summary>An offset in or just outside the records that the sequence has written.</summary>
    public long AnyOffset(string topic, int partition)
    {
        int end = (int)_ends.GetValueOrDefault((topic, partition));
        return Dice.Mostly(Dice.Pick(0, Dice.Between(0, end), end), end + 9, -1);
    }

    public Task PlainAsync() => ProduceAsync(null, session.Version(ApiKey.Produce));

    public async Task IdempotentAsync()
    {
        if (_idempotent.Id == ProducerId.None)
        {
            InitProducerIdResponse given = await session.SendAsync(new InitProducerIdRequest());
            _idempotent.Begin(given.ProducerId, given.ProducerEpoch);
        }
        else if (Dice.Chance(10))
            _idempotent.Begin(_idempotent.Id, (short)(_idempotent.Epoch + 1));
        if (_idempotent.Id != ProducerId.None)
            await ProduceAsync(_idempotent, session.Version(ApiKey.Produce));
    }

    public async Task ProduceAsync(Producer? producer, short version, string? transactionalId = null)
    {
        var wanted = topics.Some();
        ProduceRequest request = new()
        {
            TransactionalId = transactionalId,
            Acks = producer is null && Dice.Chance(30) ? Dice.Mostly<short>(1, 2) : (short)-1,
            TimeoutMs = 30_000,
        };
        Dictionary<(string, int), (int Sequence, int Count)> sent = [];
        foreach ((string name, TopicId id, int[] partitions) in transactionalId is null ? wanted : wanted[..1])
        {
            var topic = request.TopicData.Add();
            (topic.Name, topic.TopicId) = (name, id);
            foreach (int index in transactionalId is null ? partitions : partitions[..1])
            {
                (short epoch, int sequence, int count) =
                    producer?.Next(Dice, name, index) ?? (-1, -1, Dice.Between(1, 3));
                byte[] batch = Batch(producer?.Id, epoch, sequence, count, transactionalId is not null);
                topic.PartitionData.Add(new() { Index = index, Records = batch });
                sent[(name, index)] = (sequence, count);
            }
        }

        foreach (var topic in (await session.SendAsync(request, version: version)).Responses)
        {
            string name = version < 13 ? topic.Name : wanted.First(each => each.Id == topic.TopicId).Name;
            foreach (var result in topic.PartitionResponses.Where(each => each.ErrorCode == ErrorCode.None))
            {
                (int sequence, int count) = sent[(name, result.Index)];
                _ends[(name, result.Index)] =
                    Math.Max(_ends.GetValueOrDefault((name, result.Index)), result.BaseOffset + count);
                producer?.Stored(name, result.Index, sequence, count);
            }
        }
    }

    /// <summary>Writes one batch to the first partition of a topic.</summary>
    public Task AppendAsync(string topic)
    {
        ProduceRequest request = new() { Acks = -1, TimeoutMs = 30_000 };
        request.TopicData.Add(new() { Name = topic, TopicId = topics.IdOf(topic) });
        request.TopicData[0].PartitionData.Add().Records = Batch(null, -1, -1, Dice.Between(1, 3), false);
        return session.SendAsync(request);
    }

    public Task DeleteAsync()
    {
        HasDeleted = true;
        DeleteRecordsRequest request = new() { TimeoutMs = 30_000 };
        foreach ((string name, _, int[] partitions) in topics.Some())
        {
            var topic = request.Topics.Add();
            topic.Name = name;
            foreach (int index in partitions)
            {
                long offset = Dice.Mostly(AnyOffset(name, index), -2);
                topic.Partitions.Add(new() { PartitionIndex = index, Offset = offset });
            }
        }

        return session.SendAsync(request);
    }

    public Task DescribeProducersAsync()
    {
        DescribeProducersRequest request = new();
        foreach ((string name, _, int[] partitions) in topics.Some())
        {
            var topic = request.Topics.Add();
            topic.Name = name;
            topic.PartitionIndexes.AddRange(partitions);
        }

        return session.SendAsync(request);
    }

    private byte[] Batch(ProducerId? producer, short epoch, int sequence, int count, bool isTransactional)
    {
        using var builder = new RecordBatchBuilder(Dice.Mostly(
            CompressionType.None, CompressionType.Gzip, CompressionType.Snappy, CompressionType.Lz4));
        for (int i = 0; i < count; i++)
        {
            byte[] value = new byte[!isTransactional && Dice.Chance(3) ? 2_500 : Dice.Pick(0, 10, 100)];
            builder.Append(FirstTimestamp + Dice.Between(0, 9), Dice.Mostly<byte[]?>([1], [null]), value);
        }

        return builder.Build(producer, epoch, sequence, isTransactional).ToArray();
    }
}

/// <summary>A producer's identity and the batches that it has stored.</summary>
internal sealed class Producer
{
    private readonly Dictionary<(string, int), List<(int Sequence, int Count)>> _stored = [];

    public ProducerId Id { get; private set; } = ProducerId.None;

    public short Epoch { get; private set; }

    public void Begin(ProducerId id, short epoch)
    {
        (Id, Epoch) = (id, epoch);
        _stored.Clear();
    }

    /// <summary>Mostly the next batch; otherwise a repeated one, a gap, or a batch of an old epoch.</summary>
    public (short Epoch, int Sequence, int Count) Next(Dice dice, string topic, int partition)
    {
        int count = dice.Between(1, 3);
        if (_stored.GetValueOrDefault((topic, partition)) is not [.., var last] stored)
            return (Epoch, 0, count);
        (int next, (int Sequence, int Count) old) = (last.Sequence + last.Count, dice.Pick([.. stored]));
        return dice.Chance(65) || old.Count == 0 ? (Epoch, next, count) : dice.Pick(
            (Epoch, old.Sequence, old.Count),
            (Epoch, old.Sequence, old.Count + 1),
            (Epoch, next + 1, count),
            ((short)Math.Max(0, Epoch - 1), next, count));
    }

    /// <summary>Keeps only the next sequence numbers, so that no batch is repeated in a later transaction.</summary>
    public void EndTransaction()
    {
        foreach (var (partition, stored) in _stored.ToArray())
            _stored[partition] = [(stored[^1].Sequence + stored[^1].Count, 0)];
    }

    public void Stored(string topic, int partition, int sequence, int count)
    {
        _stored.TryAdd((topic, partition), []);
        if (!_stored[(topic, partition)].Contains((sequence, count)))
            _stored[(topic, partition)].Add((sequence, count));
    }
}
