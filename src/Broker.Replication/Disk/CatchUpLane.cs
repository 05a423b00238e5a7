using Broker.Model;
using Broker.Raft;
using Broker.Storage;
using Microsoft.Extensions.Logging;

namespace Broker.Replication;

/// <summary>
/// Serves lagging followers whose entries are no longer in memory: reads them from disk and sends them on the bulk
/// lane. Followers and snapshot chunks take turns. A throttle protects the producers: it limits how fast the lag
/// shrinks or, as a hard limit, all reads. All members: any thread.
/// </summary>
internal sealed class CatchUpLane : IDisposable
{
    private static readonly TimeSpan CongestionPause = TimeSpan.FromMilliseconds(5);

    private readonly PeerMesh _mesh;
    private readonly ILogger _log;
    private readonly LaneServices _services;
    private readonly int _maxChunks;
    private readonly SteppedLoop[] _readers;
    private readonly Lock _gate = new();
    private readonly ByteThrottle _throttle;
    private readonly Queue<Action> _chunks = new();
    private readonly Queue<CatchUpStream> _ready = new();

    /// <summary>The streams whose connection had no space for another append.</summary>
    private readonly List<CatchUpStream> _congested = [];
    private long _congestedAt;
    private bool _isChunksTurn;
    private volatile bool _isHardLimit;

    public CatchUpLane(
        PeerMesh mesh, ReplicaHostOptions options, IScheduler scheduler, LaneServices services, ILogger log)
    {
        _mesh = mesh;
        _log = log;
        _services = services;
        _maxChunks = options.MaxCatchUpReads;
        _isHardLimit = options.IsCatchUpLimitHard;
        _throttle = new ByteThrottle(options.CatchUpBytesPerSecond, services.Time);
        Quota = new ReplicationQuota(services.Time);

        // As many threads as write the logs, or the writes could outrun them.
        _readers = [.. Enumerable.Range(0, options.DiskLoops).Select(NewReader)];

        SteppedLoop NewReader(int number)
        {
            var slices = new LogSlices();
            return new($"catch-up-{number}", scheduler, services.Time, () => Step(number, slices), services.Fatal);
        }
    }

    public ReplicationQuota Quota { get; }

    public bool IsHardLimit
    {
        get => _isHardLimit;
        set => _isHardLimit = value;
    }

    /// <summary>For how long a hard limit has been delaying reads.</summary>
    public TimeSpan LimitedFor
    {
        get
        {
            lock (_gate)
                return _isHardLimit ? _throttle.LimitedFor : TimeSpan.Zero;
        }
    }

    public void Add(CatchUpStream stream, in CatchUpRead read)
    {
        if (!stream.Add(read))
            return;

        lock (_gate)
            _ready.Enqueue(stream);
        _readers[0].Signal();
    }

    /// <summary>
    /// Reads a snapshot's chunk under the same throttle. Returns null if nothing could be read, or too many wait.
    /// </summary>
    public Task<ReadOnlyMemory<byte>?> ReadAsync(Replica replica, Func<ReadOnlyMemory<byte>?> read)
    {
        var result = new TaskCompletionSource<ReadOnlyMemory<byte>?>(
            TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_gate)
        {
            if (_chunks.Count >= _maxChunks)
                return Task.FromResult<ReadOnlyMemory<byte>?>(null);

            _chunks.Enqueue(() => result.SetResult(Read(replica, read)));
        }

        _readers[0].Signal();
        return result.Task;
    }

    /// <summary>Sets the throttle.</summary>
    public void Pace(long bytesPerSecond) => _throttle.BytesPerSecond = bytesPerSecond;

    public void Dispose() => Array.ForEach(_readers, reader => reader.Dispose());

    private TimeSpan Step(int reader, LogSlices slices)
    {
        Action? chunk = null;
        CatchUpStream? stream = null;
        bool hasMore;
        lock (_gate)
        {
            if (_congested.Count > 0 && _services.Time.GetElapsedTime(_congestedAt) >= CongestionPause)
            {
                _congested.ForEach(_ready.Enqueue);
                _congested.Clear();
            }

            if (_ready.Count + _chunks.Count == 0)
                return _congested.Count > 0 ? CongestionPause : Timeout.InfiniteTimeSpan;
            if (_throttle.Wait is var wait && wait > TimeSpan.Zero)
                return wait;

            _isChunksTurn = _chunks.Count > 0 && (_ready.Count == 0 || !_isChunksTurn);
            if (_isChunksTurn)
                chunk = _chunks.Dequeue();
            else
                stream = _ready.Dequeue();
            hasMore = _ready.Count + _chunks.Count > 0;
        }

        if (hasMore)
            _readers[(reader + 1) % _readers.Length].Signal();
        chunk?.Invoke();
        if (stream is not null)
            Serve(stream, slices);
        return TimeSpan.Zero;
    }

    private void Serve(CatchUpStream stream, LogSlices slices)
    {
        PeerChannel? channel = _mesh.BulkChannel(stream.Peer);
        if (channel is { IsCongested: true })
        {
            lock (_gate)
            {
                if (_congested.Count == 0)
                    _congestedAt = _services.Time.GetTimestamp();
                _congested.Add(stream);
            }

            return;
        }

        // The follower would reject the appends after a missing one. The leader sends them again.
        if (stream.TryTake(out CatchUpRead read) && (channel is null || !ReadAndSend(stream, read, channel, slices)))
            stream.Clear();
        if (!stream.EndTurn())
            return;

        lock (_gate)
            _ready.Enqueue(stream);
    }

    private bool ReadAndSend(CatchUpStream stream, in CatchUpRead read, PeerChannel channel, LogSlices slices)
    {
        try
        {
            return !stream.Owner.HasFailed && Send(stream, read, channel, slices);
        }
        catch (Exception failure) when (failure is StorageException or ObjectDisposedException)
        {
            // The log was closed meanwhile, or is corrupt. It reports corruption itself.
            Failed(stream, read.Message, failure.Message);
            return false;
        }
        catch (Exception failure) when (stream.Owner.CanIsolate(failure))
        {
            stream.Owner.Fail(failure);
            return false;
        }
        finally
        {
            slices.Clear();
        }
    }

    private ReadOnlyMemory<byte>? Read(Replica replica, Func<ReadOnlyMemory<byte>?> read)
    {
        try
        {
            ReadOnlyMemory<byte>? found = read();
            int bytes = found?.Length ?? 0;
            Spent(bytes, gain: bytes);
            return found;
        }
        catch (Exception failure) when (failure is StorageException or ObjectDisposedException)
        {
            _log.PieceNotRead(replica.Id, failure.Message);
            return null;
        }
        catch (Exception failure) when (replica.CanIsolate(failure))
        {
            replica.Fail(failure);
            return null;
        }
    }

    private bool Send(CatchUpStream stream, in CatchUpRead read, PeerChannel channel, LogSlices slices)
    {
        (RaftMessage message, PartitionLog log) = (read.Message, stream.Owner.Log.Log);
        LogIndex from = message.PrevIndex + 1;
        bool isInMemory = log.IsInMemory(from);
        ReadOutcome outcome = log.ReadFrames(from, message.LastIndex, int.MaxValue, read.Truncations, slices);
        if (outcome != ReadOutcome.Ok || slices.LastIndex != message.LastIndex)
        {
            if (outcome == ReadOutcome.Damaged)
                Failed(stream, message, outcome.ToString());
            return false;
        }

        if (read.IsProbe)
            stream.Owner.Validator.CheckProbe(stream.Owner.Id, slices);
        PeerFrame frame = _mesh.Context.Frames.Begin(PeerFrameKind.Entries);
        GroupMessageCodec.Write(frame, stream.Owner.Id, message, senderIsFull: false);
        slices.AddTo(frame);
        long gain = stream.Gain(frame.PayloadLength);
        if (!isInMemory)
            Spent(frame.Length, gain);
        if (!channel.TrySend(frame.Seal(), isData: true))
            return false;

        stream.Sent(channel);
        return true;
    }

    private void Spent(long bytes, long gain)
    {
        lock (_gate)
            _throttle.Spent(_isHardLimit ? bytes : gain);
        _services.Metrics.CountCaughtUp(bytes);
    }

    private void Failed(CatchUpStream stream, in RaftMessage message, string reason) =>
        _log.CatchUpFailed(stream.Owner.Id, message.PrevIndex + 1, message.LastIndex, message.To, reason);
}
