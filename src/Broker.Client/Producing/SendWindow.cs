namespace Broker.Client.Producing;

/// <summary>
/// One partition's sent batches, in sequence order, from the oldest unacknowledged one on. A broker recognizes the
/// retries of only its last five batches, so those that were acknowledged after that one still count. Guarded by the
/// producer's lock.
/// </summary>
internal sealed class SendWindow
{
    public const int MaxSize = 5;

    private readonly List<(ProducerBatch Batch, State State)> _sent = [];

    private enum State
    {
        InFlight,
        Acknowledged,
        ToRetry,
    }

    public int Count => _sent.Count;

    public ProducerBatch? Oldest => _sent.Count > 0 ? _sent[0].Batch : null;

    /// <summary>Whether it has held several batches since it was last empty.</summary>
    public bool IsShared { get; private set; }

    public bool HasRetries => _sent.Exists(static each => each.State == State.ToRetry);

    public IEnumerable<ProducerBatch> Unacknowledged =>
        _sent.Where(each => each.State != State.Acknowledged).Select(each => each.Batch);

    public void Add(ProducerBatch batch)
    {
        IsShared = _sent.Count > 0;
        _sent.Add((batch, State.InFlight));
    }

    /// <summary>Once nothing is in flight, moves the batches to retry to the front of the waiting ones.</summary>
    public void End(ProducerBatch batch, bool retries, LinkedList<ProducerBatch> waiting)
    {
        _sent[_sent.IndexOf((batch, State.InFlight))] = (batch, retries ? State.ToRetry : State.Acknowledged);
        while (_sent is [(_, State.Acknowledged), ..])
            _sent.RemoveAt(0);
        if (_sent.Count == 0 || _sent.Exists(static each => each.State == State.InFlight))
            return;

        foreach (ProducerBatch again in Unacknowledged.Reverse())
            waiting.AddFirst(again);
        _sent.Clear();
    }
}

/// <summary>A batch in a request.</summary>
internal readonly record struct SentBatch(PartitionQueue Queue, ProducerBatch Batch);
