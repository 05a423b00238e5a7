using System.Runtime.InteropServices;
using Broker.Model;

namespace Broker.Server.Partitions.Producers;

/// <summary>
/// The producer state of one partition, including uncommitted entries. Every replica updates it on each append, so a
/// new leader needs no replay. Each uncommitted batch has an undo record, which a truncation applies, newest first, and
/// a commit discards. Only the group's owner uses it; no locks.
/// </summary>
internal sealed class ProducerTable
{
    private readonly Dictionary<ProducerId, Producer> _producers = [];

    /// <summary>Oldest first: one for every idempotent batch above the commit index.</summary>
    private readonly Queue<Undo> _undo = new();

    public int Count => _producers.Count;

    /// <summary>
    /// The highest expired producer id. An unknown producer above it must start at sequence 0, so that its later
    /// batches cannot overtake one that this broker rejected just before it became the leader.
    /// </summary>
    public ProducerId Forgotten { get; private set; } = ProducerId.None;

    /// <summary>The number of uncommitted idempotent batches in the log.</summary>
    public int Uncommitted => _undo.Count;

    public bool Contains(ProducerId producer) => _producers.ContainsKey(producer);

    internal bool IsInTransaction(ProducerId producer) => _producers.GetValueOrDefault(producer)?.Window.IsOpen == true;

    /// <summary>The first offset of the producer's open transaction; null if none is open.</summary>
    internal Offset? OpenSinceOf(ProducerId producer) =>
        IsInTransaction(producer) ? _producers[producer].Window.OpenSince : null;

    internal IEnumerable<ProducerId> InTransaction() =>
        _producers.Where(each => each.Value.Window.IsOpen).Select(each => each.Key);

    /// <summary>The producer is unknown, or may have been removed and then added again by a marker.</summary>
    internal bool MayLackSequence(in ProducerBatch batch) =>
        !_producers.TryGetValue(batch.Producer, out Producer? known)
        || (known.Window.Count == 0 && known.Window.Epoch == batch.Epoch);

    /// <summary>The producer's last batch, if sequences are missing between the two; otherwise null.</summary>
    internal StoredBatch? FindBeforeGap(in ProducerBatch batch) =>
        _producers.GetValueOrDefault(batch.Producer)?.Window is { Count: > 0 } window
        && (batch.Epoch > window.Epoch || ProducerSequence.IsBehind(window.LastSequence, batch.FirstSequence))
            ? window[window.Count - 1]
            : null;

    public SequenceVerdict Check(in ProducerBatch batch, out StoredBatch original)
    {
        original = default;
        if (!_producers.TryGetValue(batch.Producer, out Producer? producer))
        {
            return !batch.HasSequence || batch.FirstSequence == 0 || batch.Producer <= Forgotten
                ? SequenceVerdict.Accept
                : SequenceVerdict.OutOfOrder;
        }

        ref readonly ProducerWindow window = ref producer.Window;
        if (batch.Epoch < window.Epoch)
            return SequenceVerdict.StaleEpoch;
        if (!batch.HasSequence)
            return SequenceVerdict.Accept;
        if (batch.Epoch > window.Epoch)
            return batch.FirstSequence == 0 ? SequenceVerdict.Accept : SequenceVerdict.OutOfOrder;
        if (window.TryFind(batch.FirstSequence, batch.LastSequence, out original))
            return SequenceVerdict.Duplicate;
        if (window.Count == 0)
            return batch.FirstSequence == 0 ? SequenceVerdict.Accept : SequenceVerdict.OutOfOrder;
        if (window.IsOpen && !batch.IsTransactional)
            return SequenceVerdict.NotOfTransaction;
        return ProducerSequence.Follows(window.LastSequence, batch.FirstSequence)
            ? SequenceVerdict.Accept
            : SequenceVerdict.OutOfOrder;
    }

    /// <summary>Checks a marker's epochs. A repeated marker is accepted, and ends nothing.</summary>
    public SequenceVerdict CheckEnd(ProducerId producer, short epoch, int coordinatorEpoch)
    {
        if (!_producers.TryGetValue(producer, out Producer? known))
            return SequenceVerdict.Accept;
        if (coordinatorEpoch < known.Window.CoordinatorEpoch)
            return SequenceVerdict.StaleCoordinator;
        return epoch < known.Window.Epoch ? SequenceVerdict.StaleEpoch : SequenceVerdict.Accept;
    }

    /// <summary>The producer's newest epoch in the log; null for an unknown producer.</summary>
    public short? EpochOf(ProducerId producer) => _producers.GetValueOrDefault(producer)?.Window.Epoch;

    /// <summary>The coordinator epoch of the producer's last marker; -1 if it has none.</summary>
    public int CoordinatorEpochOf(ProducerId producer) =>
        _producers.TryGetValue(producer, out Producer? known) ? known.Window.CoordinatorEpoch : -1;

    /// <summary>
    /// An idempotent batch was appended at <paramref name="index"/>. The leader has checked it, so it is not checked
    /// again.
    /// </summary>
    public void Appended(in ProducerBatch batch, LogIndex index, long now)
    {
        ref ProducerWindow window = ref Change(batch.Producer, batch.Epoch, index, now);
        if (batch.IsTransactional)
            window.Open(batch.BaseOffset, now);
        if (batch.HasSequence)
        {
            window.Push(
                new StoredBatch(batch.FirstSequence, batch.LastSequence, batch.BaseOffset, batch.Timestamp, index),
                now);
        }
    }

    /// <summary>A transaction marker was appended.</summary>
    public void Ended(ProducerId producer, short epoch, int coordinatorEpoch, LogIndex index, long now) =>
        Ended(producer, epoch, coordinatorEpoch, null, index, now);

    /// <param name="number">The transaction number, if the marker has one.</param>
    internal void Ended(ProducerId producer, short epoch, int coordinatorEpoch, long? number, LogIndex index, long now)
    {
        ref ProducerWindow window = ref Change(producer, epoch, index, now);
        window.End(coordinatorEpoch, now);
        window.EndedNumber = Math.Max(window.EndedNumber, number ?? -1);
    }

    /// <inheritdoc cref="ProducerWindow.EndedNumber"/>
    internal long EndedNumberOf(ProducerId producer) =>
        _producers.TryGetValue(producer, out Producer? known) ? known.Window.EndedNumber : -1;

    public void Committed(LogIndex commit)
    {
        while (_undo.TryPeek(out Undo oldest) && oldest.Index <= commit)
        {
            _undo.Dequeue();
            _producers[oldest.Producer].Uncommitted--;
        }
    }

    /// <summary>Undoes the changes of the entries from <paramref name="from"/> on.</summary>
    public void Truncated(LogIndex from)
    {
        var removed = new Stack<Undo>();
        for (int left = _undo.Count; left > 0; left--)
        {
            Undo undo = _undo.Dequeue();
            if (undo.Index < from)
                _undo.Enqueue(undo);
            else
                removed.Push(undo);
        }

        while (removed.TryPop(out Undo undo))
            PutBack(undo);
    }

    /// <summary>
    /// Removes the producers that have written nothing since <paramref name="before"/>, and have neither an uncommitted
    /// batch nor an open transaction.
    /// </summary>
    public int Expire(long before)
    {
        List<ProducerId>? idle = null;
        foreach ((ProducerId id, Producer producer) in _producers)
        {
            if (producer.Uncommitted == 0 && !producer.Window.IsOpen && producer.Window.TouchedAt < before)
                (idle ??= []).Add(id);
        }

        if (idle is null)
            return 0;
        foreach (ProducerId id in idle)
        {
            _producers.Remove(id);
            Forgotten = id > Forgotten ? id : Forgotten;
        }

        if (idle.Count > _producers.Count)
            _producers.TrimExcess();
        return idle.Count;
    }

    /// <summary>
    /// Removes the older half of the finished producers of single-use ids, whose markers have no transaction number.
    /// <see cref="Forgotten"/> stays, because running producers have lower ids. One that returns continues as an
    /// unknown producer.
    /// </summary>
    internal int EvictSingleUse()
    {
        ProducerId[] finished = [.. _producers
            .Where(each => each.Value.Uncommitted == 0
                && each.Value.Window is { IsOpen: false, CoordinatorEpoch: >= 0, EndedNumber: < 0 })
            .OrderBy(each => (each.Value.Window.TouchedAt, each.Key.Value)).Select(each => each.Key)];
        foreach (ProducerId id in finished.Take(finished.Length / 2))
            _producers.Remove(id);
        if (_producers.Count < _producers.Capacity / 8)
            _producers.TrimExcess();
        return finished.Length / 2;
    }

    /// <summary>The state as of the commit index, sorted by producer id.</summary>
    public SortedDictionary<ProducerId, ProducerWindow> CommittedState()
    {
        var state = new SortedDictionary<ProducerId, ProducerWindow>();
        foreach ((ProducerId id, Producer producer) in _producers)
            state[id] = producer.Window;

        Undo[] uncommitted = [.. _undo];
        for (int i = uncommitted.Length - 1; i >= 0; i--)
        {
            if (uncommitted[i].Known)
                state[uncommitted[i].Producer] = uncommitted[i].Before;
            else
                state.Remove(uncommitted[i].Producer);
        }

        return state;
    }

    /// <summary>Replaces the state with a checkpoint's.</summary>
    public void Restore(IEnumerable<KeyValuePair<ProducerId, ProducerWindow>> state, ProducerId forgotten)
    {
        Forgotten = forgotten;
        _producers.Clear();
        _undo.Clear();
        foreach ((ProducerId id, ProducerWindow window) in state)
            _producers.Add(id, new Producer { Window = window });
    }

    private ref ProducerWindow Change(ProducerId id, short epoch, LogIndex index, long now)
    {
        ref Producer? producer = ref CollectionsMarshal.GetValueRefOrAddDefault(_producers, id, out bool known);
        producer ??= new Producer();
        _undo.Enqueue(new Undo(index, id, known, producer.Window));
        producer.Uncommitted++;
        if (!known)
            producer.Window = new ProducerWindow(epoch, now);
        else if (producer.Window.Epoch != epoch)
            producer.Window = producer.Window.In(epoch, now);
        return ref producer.Window;
    }

    private void PutBack(in Undo undo)
    {
        if (!undo.Known)
        {
            _producers.Remove(undo.Producer);
            return;
        }

        Producer producer = _producers[undo.Producer];
        producer.Window = undo.Before;
        producer.Uncommitted--;
    }

    private sealed class Producer
    {
        public ProducerWindow Window;
        public int Uncommitted;
    }

    private readonly record struct Undo(LogIndex Index, ProducerId Producer, bool Known, ProducerWindow Before);
}
