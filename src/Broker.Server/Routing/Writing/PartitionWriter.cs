using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Records;
using Broker.Server.Partitions;
using Broker.Server.Partitions.Producers;
using Broker.Server.Routing.Calls;
using Broker.Server.Routing.Operations;
using Broker.Server.Security;
using Broker.Server.Timing;
using Broker.Storage;

namespace Broker.Server.Routing.Writing;

/// <summary>
/// Writes one session's records to one partition as an idempotent producer, and ends when none are left. A retry keeps
/// a batch's sequence, so the leader drops duplicates and refuses a batch whose predecessor it lacks. When a batch
/// fails permanently, the records that are known to be unwritten are resent in a new epoch.
/// </summary>
internal sealed class PartitionWriter(
    RecordWriter owner, PartitionId partition, LeaderCalls leaders, CallContext caller, IProducerSource producers)
{
    /// <summary>With this many batches in flight, only a full one is sent.</summary>
    private const int PartialBatches = 2;

    /// <summary>No budget counts the encoding buffer, and a fan-out has one for each target.</summary>
    private const int MaxKeptBytes = 512 << 10;

    private const string LowMemory = "The broker is short of memory. Retry, reduce the load, or add memory.";

    /// <summary>
    /// A partition that has forgotten the producer accepts any sequence, so after this long without an acknowledgement,
    /// only one batch is sent at first.
    /// </summary>
    private static readonly TimeSpan ConfirmationLasts = TimeSpan.FromSeconds(10);

    private readonly Wake _wake = new();
    private int _isStarted;

    // Under the owner's lock. The stack holds records that precede the queue.
    private readonly Queue<QueuedRecord> _queued = new();
    private readonly Stack<QueuedRecord> _requeued = new();
    private long _queuedBytes;
    private WriteRequest? _lastAdded;

    // Only RunAsync's loop uses these.
    private readonly List<Batch> _inFlight = [];
    private ProducerStream? _stream;
    private RouteError? _lastError;
    private int _maxRecords = int.MaxValue;
    private int _attempts;

    /// <summary>Call it under the owner's lock. Returns true for a request's first record.</summary>
    public bool Add(in QueuedRecord record)
    {
        _queued.Enqueue(record);
        _queuedBytes += record.Bytes;
        bool isFirst = _lastAdded != record.Request;
        _lastAdded = record.Request;
        return isFirst;
    }

    /// <summary>Call it after adding records, outside the lock.</summary>
    public void Signal()
    {
        if (Interlocked.Exchange(ref _isStarted, 1) == 0)
            _ = RunAsync();
        else
            _wake.Set();
    }

    private async Task RunAsync()
    {
        using var builder = new RecordBatchBuilder();
        while (!TryFinish())
        {
            _stream ??= await producers.RentAsync(partition);
            if (_stream is not { } stream)
            {
                _lastError = new(ErrorCode.CoordinatorNotAvailable, "The metadata quorum has issued no producer id.");
                FailQueued(_lastError, onlyExpired: await leaders.PauseAsync(_attempts++, long.MaxValue));
                continue;
            }

            Fill(builder, stream);
            if (_inFlight is [{ Result: null }, ..])
                await _wake.WaitAsync();
            while (_inFlight is [{ Result.Error: ErrorCode.None } stored, ..])
            {
                _inFlight.RemoveAt(0);
                (stream.ConfirmedAt, _attempts, _lastError) = (leaders.Deadlines.Now, 0, null);
                _maxRecords = (int)Math.Min(2L * _maxRecords, int.MaxValue);
                Complete(stored.Records, stored.Result!.BaseOffset, null);
            }

            if (_inFlight is [{ Result.Error: not ErrorCode.None }, ..])
                await RecoverAsync(builder, stream);
        }
    }

    private bool TryFinish()
    {
        lock (owner.Gate)
        {
            if (_inFlight.Count + _queued.Count + _requeued.Count > 0)
                return false;
            if (_stream is not null)
                producers.Return(partition, _stream);
            owner.Remove(partition);
            return true;
        }
    }

    private void Fill(RecordBatchBuilder builder, ProducerStream stream)
    {
        ClusterImage image = leaders.Cluster.Image;
        if (image.FindTopic(partition.Topic) is { } topic && !ReferenceEquals(topic, stream.BatchLimit.Topic))
            stream.BatchLimit = (topic, owner.BatchBytesOf(topic), image.FindQueue(topic)?.Terms.RefusingLength);

        // An empty queue accepts a batch of any length.
        if (stream.BatchLimit.Records is { } limit)
            _maxRecords = (int)Math.Clamp(limit, 1, _maxRecords);

        FailQueued(_lastError, onlyExpired: true);
        bool overlaps = stream.ConfirmedAt is { } confirmed && leaders.Deadlines.Since(confirmed) < ConfirmationLasts;
        while (_inFlight.Count < (overlaps ? ProducerWindow.Size : 1)
            && Take(stream.BatchLimit.Bytes, onlyFull: _inFlight.Count >= PartialBatches) is { } records)
        {
            _inFlight.Add(new Batch(records, stream.NextSequence));
            stream.NextSequence = RecordBatchHeader.SequenceAfter(stream.NextSequence, records.Count);
            _ = SendAsync(builder, stream, _inFlight[^1]);
        }
    }

    private List<QueuedRecord>? Take(int maxBytes, bool onlyFull)
    {
        lock (owner.Gate)
        {
            if (_queuedBytes == 0 || (onlyFull && _queuedBytes < maxBytes))
                return null;

            List<QueuedRecord> records = [];
            for (long bytes = 0; records.Count < _maxRecords && TryPeek(out QueuedRecord next); records.Add(Dequeue()))
            {
                if ((bytes += next.Bytes) > maxBytes && records.Count > 0)
                    break;
            }

            return records;
        }
    }

    private bool TryPeek(out QueuedRecord next) => _requeued.TryPeek(out next) || _queued.TryPeek(out next);

    private QueuedRecord Dequeue()
    {
        QueuedRecord record = _requeued.Count > 0 ? _requeued.Pop() : _queued.Dequeue();
        _queuedBytes -= record.Bytes;
        return record;
    }

    private void FailQueued(RouteError? error, bool onlyExpired)
    {
        long now = onlyExpired ? leaders.Deadlines.Now : long.MaxValue;
        lock (owner.Gate)
        {
            while (TryPeek(out QueuedRecord next) && next.Request.Deadline <= now)
            {
                error ??= new(ErrorCode.RequestTimedOut, "Earlier records were not acknowledged in time.");
                Dequeue().Request.Complete(next.Index, new ProduceResult(partition.Index, -1, error));
            }
        }
    }

    /// <summary>Each attempt has its own buffer, because the leader's log takes ownership of it.</summary>
    private async Task SendAsync(RecordBatchBuilder builder, ProducerStream stream, Batch batch)
    {
        batch.Result = null;
        ReadOnlyMemory<byte> bytes;
        SharedBuffer buffer;
        try
        {
            bytes = Encode(builder, stream, batch);
            buffer = SharedBuffer.Rent(EntryFrame.HeaderSize + bytes.Length);
        }
        catch (OutOfMemoryException)
        {
            builder.Dispose();
            batch.Result = new AppendResult(partition.Index, ErrorCode.KafkaStorageError, LowMemory);
            return;
        }

        bytes.CopyTo(buffer.Memory[EntryFrame.HeaderSize..]);
        if (bytes.Length > MaxKeptBytes)
            builder.Dispose(); // Its next batch rents a new buffer.
        var records = new ProduceBatch(buffer, EntryFrame.HeaderSize, bytes.Length, Exclusive: true);
        var call = new ProduceCall(caller, partition.Topic, [new(partition.Index, 0)], records, producers.Transaction);
        var result = (AppendResult)(await leaders.CallAsync(call)).Parts[0];
        buffer.Release();
        batch.IsUncertain |= result.IsUncertain;
        batch.Result = result;
        _wake.Set();
    }

    private ReadOnlyMemory<byte> Encode(RecordBatchBuilder builder, ProducerStream stream, Batch batch)
    {
        bool isTransactional = producers.Transaction is not null;
        if (batch.Records is [var only] && only.Request.Records[only.Index].Batch is { } finished)
        {
            RecordBatchBuilder.SetProducer(finished, stream.Producer, stream.Epoch, batch.Sequence, isTransactional);
            return finished;
        }

        builder.Reset();
        foreach ((WriteRequest request, int index, _) in batch.Records)
        {
            OutgoingRecord record = request.Records[index];
            builder.Append(record.Timestamp ?? request.Timestamp, record.Key, record.Value, record.Headers);
        }

        return builder.Build(stream.Producer, stream.Epoch, batch.Sequence, isTransactional);
    }

    /// <summary>The oldest batch has failed. Only its error counts: the later ones may be its consequence.</summary>
    private async Task RecoverAsync(RecordBatchBuilder builder, ProducerStream stream)
    {
        while (_inFlight.Exists(static batch => batch.Result is null))
            await _wake.WaitAsync();

        PartResult result = _inFlight[0].Result!;
        TopicImage? topic = leaders.Cluster.Image.FindTopic(partition.Topic);
        RouteError error = topic is null
            ? new(ErrorCode.UnknownTopicOrPartition, "The topic was deleted.")
            : result.Failure! with { MayHaveSucceeded = false };
        _lastError = result.IsRetriable ? error : null;
        if (topic is null || !result.IsRetriable
            || !await leaders.PauseAsync(_attempts++, _inFlight[0].Records[0].Request.Deadline))
        {
            Abandon(stream, error);
            return;
        }

        foreach (Batch batch in _inFlight.FindAll(static batch => batch.Result!.Error != ErrorCode.None))
            _ = SendAsync(builder, stream, batch);
    }

    private void Abandon(ProducerStream stream, RouteError error)
    {
        Batch first = _inFlight[0];
        bool isTransactional = producers.Transaction is not null;
        bool isOfProducer = error.Code is ErrorCode.OutOfOrderSequenceNumber or ErrorCode.InvalidProducerEpoch;

        // Smaller batches single out the record that the leader refuses.
        bool isFull = error.Code == ErrorCode.PolicyViolation && stream.BatchLimit.Records is not null;
        bool splits = first.Records.Count > 1 && (isFull
            || error.Code is ErrorCode.InvalidRecord or ErrorCode.InvalidTimestamp or ErrorCode.MessageTooLarge);
        _maxRecords = splits ? first.Records.Count / 2 : _maxRecords;

        // A batch cannot be in the log if an earlier one is not.
        bool mayBeWritten = true;
        List<QueuedRecord> unwritten = [];
        foreach (Batch batch in _inFlight)
        {
            if (batch.Result!.Error == ErrorCode.None)
                Complete(batch.Records, batch.Result.BaseOffset, null);
            else if (mayBeWritten &= batch.IsUncertain)
                Complete(batch.Records, -1, error with { MayHaveSucceeded = true });
            else if (isTransactional || (batch == first && !splits && !isOfProducer))
                Complete(batch.Records, -1, error);
            else
                unwritten.AddRange(batch.Records);
        }

        _inFlight.Clear();
        lock (owner.Gate)
        {
            for (int i = unwritten.Count - 1; i >= 0; i--)
            {
                _requeued.Push(unwritten[i]);
                _queuedBytes += unwritten[i].Bytes;
            }
        }

        if (isTransactional || (isFull && !splits))
            FailQueued(error, onlyExpired: false);
        if (!isTransactional && !stream.TryRestart())
            _stream = null;
    }

    private void Complete(List<QueuedRecord> records, long baseOffset, RouteError? error)
    {
        for (int i = 0; i < records.Count; i++)
        {
            (WriteRequest request, int index, _) = records[i];
            request.Complete(index, new ProduceResult(partition.Index, error is null ? baseOffset + i : -1, error));
        }
    }

    private sealed class Batch(List<QueuedRecord> records, int sequence)
    {
        public List<QueuedRecord> Records => records;

        public int Sequence => sequence;

        /// <summary>Whether any attempt had an unknown outcome.</summary>
        public bool IsUncertain { get; set; }

        /// <summary>Null while an attempt is in flight.</summary>
        public AppendResult? Result
        {
            get => Volatile.Read(ref field);
            set => Volatile.Write(ref field, value);
        }
    }
}
