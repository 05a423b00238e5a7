using Broker.Model;
using Broker.Raft;

namespace Broker.Replication;

/// <summary>
/// One group's appends to one follower that wait for the <see cref="CatchUpLane"/>. They are contiguous, so no entry
/// waits twice, and Raft's in-flight window bounds them. Thread-safe, with one reader at a time.
/// </summary>
internal sealed class CatchUpStream(GroupOwner owner, BrokerId peer)
{
    private readonly Lock _gate = new();
    private readonly Queue<CatchUpRead> _waiting = new();
    private LogIndex _end;
    private long _credit;

    /// <summary>Whether the stream is in the lane's queue, or being read.</summary>
    private bool _isScheduled;

    /// <summary>The connection of the last append, and its count of frames after that one.</summary>
    private (PeerChannel? Channel, long Frames) _sent;

    public GroupOwner Owner => owner;

    public BrokerId Peer => peer;

    /// <summary>OWNER. Whether the last append ended where the leader's log did at that time.</summary>
    public bool HasReachedLogEnd { get; set; }

    /// <summary>Whether an append may still arrive, so that the leader must not take it for lost.</summary>
    public bool IsInTransit
    {
        get
        {
            lock (_gate)
                return _isScheduled || _sent.Channel?.IsInTransit(_sent.Frames) == true;
        }
    }

    /// <summary>
    /// Replaces the waiting appends unless this one continues them. True if the caller must schedule the stream.
    /// </summary>
    public bool Add(in CatchUpRead read)
    {
        lock (_gate)
        {
            if (read.Message.PrevIndex != _end)
                _waiting.Clear();
            _waiting.Enqueue(read);
            _end = read.Message.LastIndex;
            bool wasIdle = !_isScheduled;
            _isScheduled = true;
            return wasIdle;
        }
    }

    /// <summary>Begins a turn. Call <see cref="EndTurn"/> afterwards, whatever the result.</summary>
    public bool TryTake(out CatchUpRead read)
    {
        lock (_gate)
            return _waiting.TryDequeue(out read);
    }

    public void Sent(PeerChannel channel)
    {
        lock (_gate)
            _sent = (channel, channel.EntryFrames);
    }

    /// <summary>Returns true if the caller must schedule the stream again.</summary>
    public bool EndTurn()
    {
        lock (_gate)
            return _isScheduled = _waiting.Count > 0;
    }

    /// <summary>Drops the waiting appends, as a network might.</summary>
    public void Clear()
    {
        lock (_gate)
        {
            _waiting.Clear();
            _credit = 0;
        }
    }

    /// <summary>Records that the leader's log has grown. Sending as many bytes only keeps the lag level.</summary>
    public void Credit(long bytes)
    {
        lock (_gate)
            _credit += bytes;
    }

    /// <summary>Uses up credit, and returns how many of the sent bytes reduced the lag.</summary>
    public long Gain(long sent)
    {
        lock (_gate)
        {
            long covered = Math.Min(sent, _credit);
            _credit -= covered;
            return sent - covered;
        }
    }
}

/// <param name="Truncations">The log's count when the leader chose the entries.</param>
internal readonly record struct CatchUpRead(RaftMessage Message, int Truncations, bool IsProbe);
