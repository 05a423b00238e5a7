using System.Runtime.CompilerServices;

namespace Broker.Replication;

/// <summary>
/// The send queue of one connection. Control frames go before entries, and each kind has a limit in bytes. A frame that
/// does not fit is rejected, which the sender sees in the result.
/// </summary>
/// <param name="budget">The limit for entries, if this queue shares it with others.</param>
internal sealed class SendQueue(PeerFramePool pool, PeerMeshOptions options, PeerMemory? budget = null)
{
    /// <summary>Pongs have their own limit, because the peer matches them to its pings by their order.</summary>
    private const int MaxPongs = 1024;

    private readonly Lock _gate = new();
    private readonly AsyncSignal _signal = new();
    private readonly Queue<PeerFrame> _control = new();
    private readonly Queue<PeerFrame> _data = new();
    private readonly PeerMemory _budget = budget ?? new(options.DataQueueBytes);
    private long _controlBytes;
    private int _pongs;
    private long _dataBytes;
    private long _dataFrames;
    private volatile bool _closed;

    /// <summary>The number of data frames that were ever accepted.</summary>
    public long DataFrames => Volatile.Read(ref _dataFrames);

    public bool IsClosed => _closed;

    /// <summary>Whether a sender of entries that can wait should do so, before the queue has to drop any.</summary>
    public bool IsCongested => Volatile.Read(ref _dataBytes) > options.DataQueueBytes / 4;

    /// <summary>
    /// Takes ownership of the frame, whatever the outcome. Returns false if the queue is full or closed.
    /// </summary>
    public bool TryAdd(PeerFrame frame, bool isData)
    {
        lock (_gate)
        {
            if (!_closed && (isData ? AddData(frame) : AddControl(frame)))
            {
                _signal.Set();
                return true;
            }
        }

        pool.Return(frame);
        return false;
    }

    /// <summary>
    /// Waits for frames and moves a batch of them into the list. Returns false once the queue is closed.
    /// </summary>
    [AsyncMethodBuilder(typeof(PooledTaskBuilder<>))]
    public async ValueTask<bool> TakeAsync(List<PeerFrame> into)
    {
        while (true)
        {
            lock (_gate)
            {
                if (_closed)
                    return false;

                Move(into);
            }

            if (into.Count > 0)
                return true;

            await _signal.WaitAsync();
        }
    }

    public void Close()
    {
        lock (_gate)
        {
            _closed = true;
            foreach (PeerFrame frame in _control)
                pool.Return(frame);
            foreach (PeerFrame frame in _data)
                pool.Return(frame);
            _control.Clear();
            _data.Clear();
            _budget.Give(_dataBytes);
            _controlBytes = _dataBytes = 0;
        }

        _signal.Set();
    }

    // An empty queue accepts even a frame above the limit, which could otherwise never be sent.
    private bool AddControl(PeerFrame frame)
    {
        if (frame.Kind == PeerFrameKind.Pong && _pongs < MaxPongs)
            _pongs++;
        else if (_controlBytes > 0 && _controlBytes + frame.Length > options.ControlQueueBytes)
            return false;

        _controlBytes += frame.Length;
        _control.Enqueue(frame);
        return true;
    }

    private bool AddData(PeerFrame frame)
    {
        // A stalled connection may hold the whole budget, so each of the others may exceed it by a little.
        if (_dataBytes == 0 || _dataBytes + frame.Length <= _budget.Limit / (4 * options.AppendConnections))
            _budget.Take(frame.Length);
        else if (!_budget.TryTake(frame.Length))
            return false;

        _dataBytes += frame.Length;
        _dataFrames++;
        _data.Enqueue(frame);
        return true;
    }

    private void Move(List<PeerFrame> into)
    {
        _pongs = 0;
        while (_control.TryDequeue(out PeerFrame? frame))
        {
            _controlBytes -= frame.Length;
            into.Add(frame);
        }

        long batch = 0;
        while (batch < options.SendBatchBytes && _data.TryDequeue(out PeerFrame? frame))
        {
            batch += frame.Length;
            _dataBytes -= frame.Length;
            _budget.Give(frame.Length);
            into.Add(frame);
        }
    }
}
