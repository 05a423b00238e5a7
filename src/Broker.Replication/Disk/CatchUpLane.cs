using Broker.Model;
using Broker.Raft;
using Broker.Storage;
using Microsoft.Extensions.Logging;

namespace Broker.Replication;

/// <summary>
/// Serves lagging followers whose entries are no longer in memory: reads them from disk and sends them on the bulk
/// lane. Reads are serial and throttled, so that they delay neither heartbeats nor producers. A read that does not fit
/// in the queue is dropped, and its group retries. Snapshot segments are read here too.
/// </summary>
internal sealed class CatchUpLane : IDisposable
{
    private readonly PeerMesh _mesh;
    private readonly ILogger _log;
    private readonly LaneServices _services;
    private readonly ByteThrottle _pace;
    private readonly int _most;
    private readonly ILoop _loop;
    private readonly ITimer _wake;
    private readonly Lock _gate = new();
    private readonly Queue<Action> _wanted = new();
    private readonly LogSlices _slices = new();

    public CatchUpLane(
        PeerMesh mesh, ReplicaHostOptions options, IScheduler scheduler, LaneServices services, ILogger log)
    {
        _mesh = mesh;
        _log = log;
        _services = services;
        _most = options.MaxCatchUpReads;
        _pace = new ByteThrottle(options.CatchUpBytesPerSecond, services.Time);
        Quota = new ReplicationQuota(services.Time);
        _loop = scheduler.CreateLoop("catch-up", LoopKind.Disk, Round);
        _wake = services.Time.CreateTimer(
            _ => _loop.Signal(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    public ReplicationQuota Quota { get; }

    private readonly record struct Wanted(GroupOwner Owner, RaftMessage Message, int Truncations);

    /// <summary>OWNER. Returns false if the queue is full.</summary>
    public bool TryAdd(GroupOwner owner, in RaftMessage message)
    {
        lock (_gate)
        {
            if (_wanted.Count >= _most)
                return false;

            var wanted = new Wanted(owner, message, owner.Log.Log.Truncations);
            _wanted.Enqueue(() => ReadAndSend(wanted));
        }

        _loop.Signal();
        return true;
    }

    /// <summary>
    /// Any thread. Runs another read for a peer, through the same queue and throttle. Returns null if nothing could be
    /// read, or the queue is full.
    /// </summary>
    public Task<ReadOnlyMemory<byte>?> ReadAsync(PartitionId id, Func<ReadOnlyMemory<byte>?> read)
    {
        var answer = new TaskCompletionSource<ReadOnlyMemory<byte>?>(
            TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_gate)
        {
            if (_wanted.Count >= _most)
                return Task.FromResult<ReadOnlyMemory<byte>?>(null);

            _wanted.Enqueue(() => answer.SetResult(Read(id, read)));
        }

        _loop.Signal();
        return answer.Task;
    }

    /// <summary>Sets the throttle. Any thread.</summary>
    public void Pace(long bytesPerSecond) => _pace.BytesPerSecond = bytesPerSecond;

    public void Dispose()
    {
        _loop.Dispose();
        _wake.Dispose();
    }

    private void Round()
    {
        try
        {
            ReadAll();
        }
        catch (Exception failure)
        {
            _services.Fatal(failure);
        }
    }

    private void ReadAll()
    {
        while (true)
        {
            TimeSpan wait = _pace.Wait;
            if (wait > TimeSpan.Zero)
            {
                _wake.Change(wait, Timeout.InfiniteTimeSpan);
                return;
            }

            Action read;
            lock (_gate)
            {
                if (!_wanted.TryDequeue(out read!))
                    return;
            }

            read();
        }
    }

    private void ReadAndSend(in Wanted wanted)
    {
        try
        {
            Send(wanted);
        }
        catch (Exception failure) when (failure is StorageException or ObjectDisposedException)
        {
            // The log was closed meanwhile, or is corrupt. It reports corruption itself.
            Failed(wanted, failure.Message);
        }
        finally
        {
            _slices.Clear();
        }
    }

    private ReadOnlyMemory<byte>? Read(PartitionId id, Func<ReadOnlyMemory<byte>?> read)
    {
        try
        {
            ReadOnlyMemory<byte>? found = read();
            Spent(found?.Length ?? 0);
            return found;
        }
        catch (Exception failure) when (failure is StorageException or ObjectDisposedException)
        {
            _log.PieceNotRead(id, failure.Message);
            return null;
        }
    }

    private void Send(in Wanted wanted)
    {
        RaftMessage message = wanted.Message;
        LogIndex from = message.PrevIndex + 1;
        ReadOutcome outcome = wanted.Owner.Log.Log.ReadFrames(
            from, message.LastIndex, int.MaxValue, wanted.Truncations, _slices);
        if (outcome != ReadOutcome.Ok || _slices.LastIndex != message.LastIndex)
        {
            if (outcome == ReadOutcome.Damaged)
                Failed(wanted, outcome.ToString());
            return;
        }

        PeerFrame frame = _mesh.Context.Frames.Begin(PeerFrameKind.Entries);
        GroupMessageCodec.Write(frame, wanted.Owner.Id, message, senderIsFull: false);
        _slices.AddTo(frame);
        Spent(frame.Length);
        _mesh.Send(message.To, frame.Seal(), PeerLane.Bulk);
    }

    private void Spent(long bytes)
    {
        _pace.Spent(bytes);
        _services.Metrics.CountCaughtUp(bytes);
    }

    private void Failed(in Wanted wanted, string reason) => _log.CatchUpFailed(
        wanted.Owner.Id, wanted.Message.PrevIndex + 1, wanted.Message.LastIndex, wanted.Message.To, reason);
}
