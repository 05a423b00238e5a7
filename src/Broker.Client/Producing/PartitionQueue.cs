using Broker.Model;
using Broker.Protocol.Records;

namespace Broker.Client.Producing;

/// <summary>
/// The batches of one partition, in order. At most one is on its way, so order holds over retries; what arrives
/// meanwhile makes the next batch larger. Guarded by the producer's lock.
/// </summary>
internal sealed class PartitionQueue(TopicPartition partition, ProducerOptions options)
{
    private readonly LinkedList<ProducerBatch> _closed = new();
    private ProducerBatch? _open;
    private ProducerIdentity _identity = ProducerIdentity.None;
    private int _nextSequence;
    private bool _needsNewIdentity;
    private Term _tried = Term.Zero;

    private bool IsTransactional => options.TransactionalId is not null;

    public TopicPartition Partition => partition;

    public ProducerBatch? InFlight { get; private set; }

    /// <summary>
    /// Not before this time, on the clock's own scale: a retry waits, unless somebody else leads than at the last try.
    /// </summary>
    public long NotBefore { get; set; }

    public Backoff? Backoff { get; set; }

    /// <summary>Why the last attempt failed; null after a success.</summary>
    public Exception? LastError { get; set; }

    public IEnumerable<ProducerBatch> Batches => _closed.Prepend(InFlight).Append(_open).OfType<ProducerBatch>();

    public bool IsEmpty => InFlight is null && _closed.Count == 0 && _open is null;

    /// <summary>When the next batch may go; null if there is nothing to send or one is on its way.</summary>
    public long? ReadyAt(long linger, bool flushing, Term epoch)
    {
        if (InFlight is not null || (_closed.Count == 0 && _open is null))
        {
            return null;
        }

        long due = _closed.Count > 0 || flushing ? 0 : _open!.CreatedAt + linger;
        return epoch > _tried ? due : Math.Max(due, NotBefore);
    }

    /// <returns>The record's batch, and whether a batch is full now.</returns>
    public (ProducerBatch Batch, bool Filled) Append(in OutgoingRecord record, int size, long now)
    {
        bool filled = false;
        if (_open is not null && _open.SizeInBytes + size > options.BatchBytes)
        {
            Close();
            filled = true;
        }

        _open ??= new ProducerBatch(options.Compression, now);
        ProducerBatch batch = _open;
        batch.Append(record, size);
        if (_open.SizeInBytes >= options.BatchBytes)
        {
            Close();
            filled = true;
        }

        return (batch, filled);
    }

    /// <summary>The next batch, sealed, now on its way to the leader of that epoch.</summary>
    public ProducerBatch Take(ProducerIdentity current, Term epoch)
    {
        _tried = epoch;
        if (_closed.Count == 0)
        {
            Close();
        }

        ProducerBatch batch = _closed.First!.Value;
        _closed.RemoveFirst();
        if (!batch.IsSealed)
        {
            Number(batch, current);
        }

        InFlight = batch;
        return batch;
    }

    /// <summary>Replaces the batch in flight, which was not written, by its halves. They reuse its sequence.</summary>
    public void Split()
    {
        int half = InFlight!.RecordCount / 2;
        _closed.AddFirst(Extract(index => index < half));
    }

    /// <summary>Takes records out of the unwritten batch in flight. The rest reuses its sequence.</summary>
    public ProducerBatch Extract(Func<int, bool> isTaken)
    {
        _nextSequence = RecordBatchHeader.Read(InFlight!.Bytes.Span).BaseSequence;
        (ProducerBatch taken, ProducerBatch rest) = InFlight.Split(isTaken);
        if (!rest.Done.IsCompleted)
            _closed.AddFirst(rest);
        Done();
        return taken;
    }

    public void Done()
    {
        LastError = null;
        InFlight = null;
        NotBefore = 0;
        Backoff = null;
    }

    /// <summary>Puts the batch that was on its way back to the front.</summary>
    public void Requeue(long notBefore)
    {
        _closed.AddFirst(InFlight!);
        InFlight = null;
        NotBefore = notBefore;
    }

    /// <summary>
    /// The numbering has a hole that can't be closed: a batch failed that a broker may or may not have. The next one
    /// begins again under an identity that <paramref name="spent"/> is not.
    /// </summary>
    public bool NeedsIdentityOtherThan(ProducerIdentity spent) => _needsNewIdentity && spent == _identity;

    public void AbandonIdentity() => _needsNewIdentity = options.Idempotent && !IsTransactional;

    public ProducerBatch? TakeExpired(long deadline)
    {
        if (_closed.First is { } first && first.Value.CreatedAt < deadline)
        {
            _closed.RemoveFirst();
            return first.Value;
        }

        if (_closed.Count == 0 && _open is not null && _open.CreatedAt < deadline)
        {
            ProducerBatch expired = _open;
            _open = null;
            return expired;
        }

        return null;
    }

    private void Number(ProducerBatch batch, ProducerIdentity current)
    {
        if (current != _identity && (_needsNewIdentity || IsTransactional || _identity == ProducerIdentity.None))
        {
            _identity = current;
            _nextSequence = 0;
            _needsNewIdentity = false;
        }

        batch.Seal(_identity, _nextSequence, IsTransactional);
        _nextSequence = RecordBatchHeader.SequenceAfter(_nextSequence, batch.RecordCount);
    }

    private void Close()
    {
        _closed.AddLast(_open!);
        _open = null;
    }
}
