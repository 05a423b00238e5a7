using Broker.Chaos.Programs.Traces;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;

namespace Broker.Chaos.Programs.Traffic;

/// <summary>Finds the records that Kafka messages deliver, write and commit, across connections. Thread-safe.</summary>
internal sealed class KafkaOffsets(RecordTrail trail)
{
    private const long Latest = -1;

    private readonly Lock _gate = new();
    private readonly Dictionary<TopicId, string> _names = [];
    private readonly Dictionary<(string, int), PartitionState> _partitions = [];
    private readonly OpenTransactions _transactions = new();

    /// <summary>Sets the message's <see cref="Exchange.Marks"/> and <see cref="Exchange.Records"/>.</summary>
    public void Observe(KafkaExchange exchange)
    {
        lock (_gate)
        {
            ObserveCommits(exchange);
            ObserveReads(exchange);
            if (exchange.Request is ProduceRequest produce)
                ObserveWrite(exchange, produce);
        }
    }

    public void ForgetPositions(int instance)
    {
        lock (_gate)
        {
            foreach (PartitionState partition in _partitions.Values)
                partition.Positions.Remove(instance);
        }
    }

    private void ObserveReads(KafkaExchange exchange)
    {
        switch (exchange.Request, exchange.Response)
        {
            case (_, MetadataResponse metadata):
                foreach (var topic in metadata.Topics.Where(topic => topic.Name is not null))
                    _names[topic.TopicId] = topic.Name!;
                break;
            case (ListOffsetsRequest request, ListOffsetsResponse response):
                HashSet<(string, int)> latest = [.. request.Topics.SelectMany(topic => topic.Partitions
                    .Where(each => each.Timestamp == Latest).Select(each => (topic.Name, each.PartitionIndex)))];
                foreach (var topic in response.Topics)
                {
                    foreach (var each in topic.Partitions)
                    {
                        Find(topic.Name, default, each.PartitionIndex).ListedEnd =
                            latest.Contains((topic.Name, each.PartitionIndex)) ? each.Offset : null;
                    }
                }

                break;
            case (FetchRequest request, null):
                foreach (var topic in request.Topics)
                {
                    foreach (var each in topic.Partitions)
                        Seek(exchange, Find(topic.Topic, topic.TopicId, each.Partition), each.FetchOffset);
                }

                break;
            case (_, FetchResponse response):
                foreach (var topic in response.Responses)
                {
                    foreach (var each in topic.Partitions)
                    {
                        PartitionState partition = Find(topic.Topic, topic.TopicId, each.PartitionIndex);
                        long position = partition.Positions.GetValueOrDefault(exchange.Instance);
                        Deliver(exchange, partition, each.Records, offset => offset >= position);
                    }
                }

                break;
            case (_, ShareFetchResponse response):
                foreach (var topic in response.Responses)
                {
                    foreach (var each in topic.Partitions)
                    {
                        Deliver(exchange, Find(null, topic.TopicId, each.PartitionIndex), each.Records, offset =>
                            each.AcquiredRecords.Any(own => own.FirstOffset <= offset && offset <= own.LastOffset));
                    }
                }

                break;
        }
    }

    private void ObserveCommits(KafkaExchange exchange)
    {
        bool isStored = exchange.HasSucceeded;
        string? transaction = (exchange.Request as TxnOffsetCommitRequest)?.TransactionalId
            ?? (exchange.Request as ShareAcknowledgeRequest)?.TransactionalId;
        foreach ((PartitionState partition, long first, long last, RecordStep step) in RangesOf(exchange.Request))
        {
            long[] ids = partition.Delivered.Find(first, last, removes: isStored);
            if (exchange.Response is null && step == RecordStep.Committed)
                exchange.Mark(RecordStep.CommitSent, ids);
            if (!isStored)
                continue;
            partition.Committed = last + 1;
            if (transaction is null)
                exchange.Mark(step, ids);
            else
                _transactions.Add(transaction, step, ids);
        }

        if (isStored && exchange.Request is EndTxnRequest end)
            _transactions.End(end.TransactionalId, end.Committed, exchange);

        // The outcome of an earlier producer's transaction is unknown, so its marks are discarded.
        if (isStored && exchange.Request is InitProducerIdRequest { TransactionalId: { } id })
            _transactions.End(id, isCommitted: false, new(exchange.Instance));
    }

    private IEnumerable<OffsetRange> RangesOf(IRequest request) => request switch
    {
        OffsetCommitRequest commit =>
            from topic in commit.Topics
            from each in topic.Partitions
            select new OffsetRange(Find(topic.Name, topic.TopicId, each.PartitionIndex), 0, each.CommittedOffset - 1),
        TxnOffsetCommitRequest commit =>
            from topic in commit.Topics
            from each in topic.Partitions
            select new OffsetRange(Find(topic.Name, topic.TopicId, each.PartitionIndex), 0, each.CommittedOffset - 1),
        ShareFetchRequest fetch => fetch.Topics.SelectMany(topic => topic.Partitions.SelectMany(each =>
            each.AcknowledgementBatches.SelectMany(batch => RangesOf(
                topic.TopicId, each.PartitionIndex, batch.FirstOffset, batch.LastOffset, batch.AcknowledgeTypes)))),
        ShareAcknowledgeRequest share => share.Topics.SelectMany(topic => topic.Partitions.SelectMany(each =>
            each.AcknowledgementBatches.SelectMany(batch => RangesOf(
                topic.TopicId, each.PartitionIndex, batch.FirstOffset, batch.LastOffset, batch.AcknowledgeTypes)))),
        _ => [],
    };

    /// <param name="types">One for the range, or one for each offset: 1 accepts, 2 releases and 3 rejects.</param>
    private IEnumerable<OffsetRange> RangesOf(TopicId topic, int partition, long first, long last, List<sbyte> types) =>
        from type in types.Index()
        where type.Item is >= 1 and <= 3
        select new OffsetRange(
            Find(null, topic, partition),
            first + type.Index,
            types.Count == 1 ? last : first + type.Index,
            type.Item == 1 ? RecordStep.Committed : type.Item == 2 ? RecordStep.Released : RecordStep.Discarded);

    private void ObserveWrite(KafkaExchange exchange, ProduceRequest request)
    {
        foreach (var topic in request.TopicData)
        {
            exchange.Targets.Add(NameOf(topic.Name, topic.TopicId));
            var results = (exchange.Response as ProduceResponse)?.Responses
                .FirstOrDefault(each => each.Name == topic.Name && each.TopicId == topic.TopicId)?.PartitionResponses;
            foreach (var partition in topic.PartitionData)
            {
                IEnumerable<long> ids =
                    KafkaRecords.Read(partition.Records, trail.FindOutputId).Select(each => each.Id).OfType<long>();
                if (exchange.Response is null)
                    exchange.Mark(exchange.ExpectsResponse ? RecordStep.WriteSent : RecordStep.WriteUnconfirmed, ids);
                else if (results?.FirstOrDefault(each => each.Index == partition.Index)?.ErrorCode != ErrorCode.None)
                    exchange.Mark(RecordStep.WriteFailed, ids);
                else if (request.TransactionalId is { } transaction)
                    _transactions.Add(transaction, RecordStep.WriteStored, ids);
                else
                    exchange.Mark(RecordStep.WriteStored, ids);
            }
        }
    }

    // A consumer that only measures its lag lists the end too, but it has read or committed up to its fetch offset.
    private void Seek(Exchange exchange, PartitionState partition, long offset)
    {
        bool hasRead = partition.Positions.ContainsKey(exchange.Instance) && offset <= partition.DeliveredEnd;
        if (offset == partition.ListedEnd && offset > partition.Committed && !hasRead)
        {
            trail.NoteReset(exchange.Instance, partition.Topic, partition.At(offset));
            foreach (long id in partition.Delivered.Find(0, offset - 1, removes: true))
                exchange.Mark(RecordStep.Skipped, id, partition.At(offset));
        }

        (partition.Positions[exchange.Instance], partition.ListedEnd) = (offset, null);
    }

    private void Deliver(Exchange exchange, PartitionState partition, RecordBytes batches, Func<long, bool> isWanted)
    {
        foreach (var (offset, id) in KafkaRecords.Read(batches, trail.FindId).Where(each => isWanted(each.Offset)))
        {
            partition.DeliveredEnd = offset + 1;
            exchange.Records++;
            exchange.Mark(RecordStep.Delivered, id, partition.At(offset));
            if (id is { } known)
            {
                partition.Delivered.Add(offset, known);
                trail.NoteInput(partition.Topic);
            }
        }
    }

    private string NameOf(string? topic, TopicId id) =>
        string.IsNullOrEmpty(topic) ? _names.GetValueOrDefault(id) ?? $"{id}" : topic;

    private PartitionState Find(string? topic, TopicId id, int index)
    {
        string name = NameOf(topic, id);
        return _partitions.GetValueOrDefault((name, index)) ?? (_partitions[(name, index)] = new(name, index));
    }

    private sealed record OffsetRange(
        PartitionState Partition, long First, long Last, RecordStep Step = RecordStep.Committed);

    private sealed class PartitionState(string topic, int index)
    {
        public string Topic => topic;

        public Unsettled<long> Delivered { get; } = new();

        /// <summary>The last fetch offset of each instance.</summary>
        public Dictionary<int, long> Positions { get; } = [];

        public long DeliveredEnd { get; set; }

        public long Committed { get; set; }

        /// <summary>The latest offset, if the program has requested it since its last fetch.</summary>
        public long? ListedEnd { get; set; }

        public string At(long offset) => $"{topic}-{index} offset {offset}";
    }
}
