using Broker.Client.Metadata;
using Broker.Model;
using Broker.Protocol.Records;

namespace Broker.Client.Producing;

// Batches are pipelined only while the leader acknowledges this identity's batches, because it then rejects any that
// arrives out of sequence. After a failure, the unacknowledged ones are retried one at a time, in order. Only the error
// of a batch that was sent alone is final, since any other may be the result of an earlier batch's failure.

/// <summary>The batches of one partition, in order. Guarded by the producer's lock.</summary>
internal sealed class PartitionQueue(TopicPartition partition, ProducerOptions options)
{
    private readonly LinkedList<ProducerBatch> _closed = new();
    private readonly SendWindow _window = new();
    private ProducerBatch? _open;
    private ProducerIdentity _identity = ProducerIdentity.None;
    private int _nextSequence;
    private bool _needsNewIdentity;
    private bool _mayPipeline;
    private Term _tried = Term.Zero;

    private bool IsTransactional => options.TransactionalId is not null;

    public TopicPartition Partition => partition;

    /// <summary>The topic for which its latest record was placed.</summary>
    public TopicId PlacedFor { get; set; }

    /// <summary>The oldest sent batch. It is the only one once <see cref="TryRetryPipelined"/> returns false.</summary>
    public ProducerBatch? InFlight => _window.Oldest;

    public IEnumerable<ProducerBatch> Sent => _window.Unacknowledged;

    /// <summary>The age, in clock ticks, from which a batch that is not full follows one in flight.</summary>
    public long PipelineLinger { get; set; }

    /// <summary>From this time on, the last acknowledgement no longer permits pipelining.</summary>
    public long PipelineUntil { get; set; }

    /// <summary>
    /// Not before this time, on the clock's own scale: a retry waits, unless somebody else leads than at the last try.
    /// </summary>
    public long NotBefore { get; set; }

    public Backoff? Backoff { get; set; }

    /// <summary>Why the last attempt failed; null after a success.</summary>
    public Exception? LastError { get; set; }

    public IEnumerable<ProducerBatch> Batches => Sent.Concat(_closed).Append(_open).OfType<ProducerBatch>();

    public bool IsEmpty => InFlight is null && _closed.Count == 0 && _open is null;

    /// <summary>When the next batch may go; null if there is nothing to send or it needs a response.</summary>
    public long? ReadyAt(long linger, bool flushing, Term epoch)
    {
        if (_closed.Count == 0 && _open is null)
            return null;
        if (InFlight is not null)
        {
            return !CanPipeline(epoch) ? null
                : _closed.Count > 0 ? 0
                : _open!.CreatedAt + Math.Max(flushing ? 0 : linger, PipelineLinger);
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
        _mayPipeline &= epoch == _tried && _closed.First?.Value.IsSealed != true;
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

        _window.Add(batch);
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

        // Later batches may still arrive with their old sequences, which the rest must not make valid.
        if (_closed.First?.Value.IsSealed == true)
            AbandonIdentity(InFlight);
        (ProducerBatch taken, ProducerBatch rest) = InFlight.Split(isTaken);
        if (!rest.Done.IsCompleted)
            _closed.AddFirst(rest);
        Done();
        return taken;
    }

    public void Acknowledge(ProducerBatch batch)
    {
        _mayPipeline = options is { Idempotent: true, Acks: Acks.All };
        End(batch);
    }

    /// <summary>A broker accepts any sequence from a producer that it has expired, so it would miss a gap.</summary>
    public void ExpirePipelining(long now) => _mayPipeline &= now < PipelineUntil;

    /// <summary>Removes the only batch in flight, which has failed.</summary>
    public void Done() => End(InFlight!);

    /// <summary>Call first after any failure. If it returns false, the batch was alone and stays in flight.</summary>
    public bool TryRetryPipelined(ProducerBatch batch)
    {
        _mayPipeline = false;
        if (_window.IsShared)
            _window.End(batch, retries: true, _closed);
        return _window.IsShared;
    }

    /// <summary>Puts the only batch in flight back at the front.</summary>
    public void Requeue(long notBefore)
    {
        _window.End(InFlight!, retries: true, _closed);
        NotBefore = notBefore;
    }

    /// <summary>
    /// The numbering has a hole that can't be closed: a batch failed that a broker may or may not have. The next one
    /// begins again under an identity that <paramref name="spent"/> is not.
    /// </summary>
    public bool NeedsIdentityOtherThan(ProducerIdentity spent) => _needsNewIdentity && spent == _identity;

    /// <summary>Whether the topic was recreated without this partition.</summary>
    public bool IsOrphanIn(ClusterSnapshot cluster) => !IsEmpty
        && cluster.Topics.TryGetValue(partition.Topic, out TopicSnapshot? topic)
        && topic.Id != PlacedFor && topic.Leaders.Length > 0 && topic.Leaders.Length <= partition.Partition;

    public bool IsNumberedFor(ClusterSnapshot cluster) => _identity.IsValidIn(cluster.ClusterId);

    /// <summary>
    /// No log has a batch that follows an unwritten one, so those get new sequences. Earlier ones keep theirs, and are
    /// all finished before the identity changes.
    /// </summary>
    public void AbandonIdentity(ProducerBatch failed)
    {
        _needsNewIdentity = options.Idempotent && !IsTransactional;
        foreach (ProducerBatch later in _closed.TakeWhile(each => each.IsSealed)
            .SkipWhile(each => failed.MayBeWritten && each.MayBeWritten))
        {
            later.Unseal();
        }
    }

    /// <summary>
    /// Gives up an identity of a previous cluster. If the topic was recovered or restored, its log may have the batches
    /// that were sent, so those keep their sequences.
    /// </summary>
    public void FollowCluster(ClusterSnapshot cluster)
    {
        if (IsNumberedFor(cluster) || cluster.IdOf(partition.Topic) is not { } topic)
            return;
        _needsNewIdentity = true;
        foreach (ProducerBatch batch in _closed)
        {
            if (batch.IsSealed && batch.Topic != topic)
                batch.Unseal();
        }
    }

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

    private bool CanPipeline(Term epoch) => _mayPipeline && !_needsNewIdentity && epoch == _tried
        && _window.Count < options.MaxInFlightPerPartition && !_window.HasRetries;

    private void End(ProducerBatch batch)
    {
        _window.End(batch, retries: false, _closed);
        (LastError, NotBefore, Backoff) = (null, 0, null);
    }

    private void Number(ProducerBatch batch, ProducerIdentity current)
    {
        if (current != _identity && (_needsNewIdentity || IsTransactional || _identity == ProducerIdentity.None))
        {
            _identity = current;
            _nextSequence = 0;
            _needsNewIdentity = _mayPipeline = false;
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
