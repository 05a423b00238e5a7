using Broker.Client.Consuming;
using Broker.Model;
using Broker.Protocol.Compression;
using Broker.Protocol.Records;

namespace Broker.Client.Producing;

/// <summary>
/// Records of one partition that travel together. Owned by its queue while it fills; from <see cref="Seal"/> on its
/// bytes do not change, so that a retry sends the same batch under the same sequence, unless it was
/// <see cref="Unseal">unsealed</see>.
/// </summary>
internal sealed class ProducerBatch(CompressionType compression, long createdAt)
{
    private readonly RecordBatchBuilder _builder = new(compression);
    private readonly List<(int Index, TaskCompletionSource<RecordPosition> Ack, bool IsPosted)> _waiting = [];
    private readonly List<CallRun> _runs = [];
    private readonly List<(int First, int? Partition, bool ByGroup)> _placements = [];
    private readonly TaskCompletionSource<Exception?> _done = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Completes with null once the batch is acknowledged, or with the reason it failed.</summary>
    public Task<Exception?> Done => _done.Task;

    /// <summary>Whether it has records whose failure only a flush can report.</summary>
    public bool HasPostedRecords => FirstPosted is not null;

    /// <summary>The index of the first such record.</summary>
    public int? FirstPosted { get; private set; }

    /// <summary>On the clock's own scale.</summary>
    public long CreatedAt => createdAt;

    /// <summary>When the last attempt began, on the same scale.</summary>
    public long SentAt { get; set; }

    public int RecordCount => _builder.RecordCount;

    public int SizeInBytes => _builder.SizeInBytes;

    /// <summary>What this batch holds of the producer's buffer.</summary>
    public long ReservedBytes { get; private set; }

    public ReadOnlyMemory<byte> Bytes { get; private set; }

    public bool WasSplit { get; private set; }

    public bool IsSealed { get; private set; }

    /// <summary>What had the topic's name when this batch was first sent.</summary>
    public TopicId? Topic { get; set; }

    /// <summary>Whether a broker may have it although no answer said so.</summary>
    public bool MayBeWritten { get; set; }

    public void Append(in OutgoingRecord record, int reserved)
    {
        _builder.Append(record.Timestamp, record.Key, record.Value, record.Headers);
        ReservedBytes += reserved;

        // One entry per run of records, and none in the usual case.
        (_, int? partition, bool byGroup) = _placements is [.., var last] ? last : default;
        if ((record.Partition, record.PartitionsByGroup) != (partition, byGroup))
            _placements.Add((RecordCount - 1, record.Partition, record.PartitionsByGroup));
        if (record.IsPosted)
        {
            FirstPosted ??= RecordCount - 1;
        }

        if (record.Ack is { } ack)
        {
            _waiting.Add((RecordCount - 1, ack, record.IsPosted));
        }

        if (record.Call is { } call)
        {
            AddToRun(call, record.IndexInCall);
        }
    }

    /// <summary>Moves the records of a sealed batch into two new ones. It is done when both are.</summary>
    /// <param name="isFirst">Whether the record at an index goes into the first, which must not stay empty.</param>
    public (ProducerBatch First, ProducerBatch Second) Split(Func<int, bool> isFirst)
    {
        ProducerBatch first = new(compression, createdAt), second = new(compression, createdAt);
        foreach ((int index, OutgoingRecord record) in Decode().Index())
            (isFirst(index) ? first : second).Append(record, reserved: 0);

        WasSplit = true;
        (second.RecordCount > 0 ? second : first).ReservedBytes = ReservedBytes;
        if (second.RecordCount == 0)
            second.Complete(default, default);
        _ = FollowAsync([first.Done, second.Done]);
        return (first, second);
    }

    /// <summary>The records as they were appended. The batch is closed afterwards.</summary>
    public List<OutgoingRecord> Decode()
    {
        if (Bytes.IsEmpty)
            Seal(ProducerIdentity.None, -1, isTransactional: false);
        var acks = _waiting.ToDictionary(each => each.Index);
        var calls = RecordsOfCalls().ToDictionary(each => each.Index);
        List<OutgoingRecord> records = new(RecordCount);
        using RecordBatchReader reader = new();
        reader.Open(Bytes);
        for (int runs = 0; reader.TryRead(out RecordView view);)
        {
            runs += runs < _placements.Count && _placements[runs].First == view.OffsetDelta ? 1 : 0;
            bool hasAck = acks.TryGetValue(view.OffsetDelta, out var waiting);
            bool hasCall = calls.TryGetValue(view.OffsetDelta, out var origin);
            records.Add(new()
            {
                Partition = runs > 0 ? _placements[runs - 1].Partition : null,
                PartitionsByGroup = runs > 0 && _placements[runs - 1].ByGroup,
                Key = ProducerRecord.NullIfDefault(view.HasKey ? view.Key.ToArray() : null),
                Value = ProducerRecord.NullIfDefault(view.HasValue ? view.Value.ToArray() : null),
                Headers = FetchedRecord.HeadersOf(view),
                Timestamp = reader.Header.BaseTimestamp + view.TimestampDelta,
                Ack = waiting.Ack,
                Call = origin.Call,
                IndexInCall = origin.IndexInCall,
                IsPosted = hasAck ? waiting.IsPosted : HasPostedRecords && !hasCall,
            });
        }

        return records;
    }

    /// <summary>Ends a batch whose records have moved to other batches, when those are done.</summary>
    public async Task FollowAsync(IEnumerable<Task<Exception?>> successors)
    {
        _builder.Dispose();
        Exception?[] errors = await Task.WhenAll(successors).ConfigureAwait(false);
        _done.SetResult(Array.Find(errors, error => error is not null));
    }

    public void Seal(ProducerIdentity identity, int baseSequence, bool isTransactional)
    {
        int sequence = identity == ProducerIdentity.None ? -1 : baseSequence;
        if (Bytes.IsEmpty)
        {
            Bytes = _builder.Build(identity.Id, identity.Epoch, sequence, isTransactional);
        }
        else
        {
            _builder.Restamp(identity.Id, identity.Epoch, sequence);
        }

        IsSealed = true;
    }

    /// <summary>It is to go under another identity and sequence: for a batch that no log can have.</summary>
    public void Unseal() => (IsSealed, MayBeWritten, Topic) = (false, false, null);

    public void Complete(TopicPartition partition, Offset baseOffset)
    {
        foreach ((int index, TaskCompletionSource<RecordPosition> ack, _) in _waiting)
        {
            ack.SetResult(new RecordPosition(partition, baseOffset.Value < 0 ? new Offset(-1) : baseOffset + index));
        }

        _builder.Dispose();
        _done.SetResult(null);
    }

    /// <param name="cause">The batch's result.</param>
    /// <param name="invalid">If the batch holds only invalid records, the error of each.</param>
    public void Fail(Exception cause, RequestException[]? invalid = null)
    {
        _waiting.ForEach(waiting => OutgoingRecord.Fail(waiting.Ack, invalid?[waiting.Index] ?? cause));
        foreach ((int index, int indexInCall, BatchCall call) in RecordsOfCalls())
            call.Fail(indexInCall, invalid?[index] ?? cause, invalid?[index].RecordErrors[0].Message);
        _builder.Dispose();
        _done.SetResult(cause);
    }

    private void AddToRun(BatchCall call, int indexInCall)
    {
        if (_runs is [.., var run] && run.Call == call && run.End == RecordCount - 1)
            (call.Links[run.LastInCall], run.LastInCall, run.End) = (indexInCall, indexInCall, RecordCount);
        else
            _runs.Add(new(call, RecordCount - 1, indexInCall) { End = RecordCount, LastInCall = indexInCall });
    }

    private IEnumerable<(int Index, int IndexInCall, BatchCall Call)> RecordsOfCalls()
    {
        foreach (CallRun run in _runs)
        {
            for (int index = run.Start, inCall = run.FirstInCall; index < run.End; index++)
            {
                yield return (index, inCall, run.Call);
                inCall = run.Call.Links[inCall];
            }
        }
    }

    /// <summary>Adjacent records of one call. They are linked, so that a record costs no allocation.</summary>
    private sealed record CallRun(BatchCall Call, int Start, int FirstInCall)
    {
        public int End { get; set; }

        public int LastInCall { get; set; }
    }
}
