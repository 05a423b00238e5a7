using System.Buffers;
using Broker.Model;
using Broker.Raft;
using Broker.Storage;

namespace Broker.Replication;

/// <summary>
/// Writes a group's checkpoints, which limit the replay after a restart. One is due when enough bytes were written
/// since the last one, or when that one is old. At most one write is in flight. OWNER only.
/// </summary>
internal sealed class Checkpoints(GroupOwner owner, ReplicaHostOptions options)
{
    /// <summary>Replaying up to this many bytes is cheaper than writing a checkpoint.</summary>
    private const int SmallReplay = 64 << 10;

    // A checkpoint that is ahead of the log must not be replaced by an older one.
    private LogIndex _last = owner.Log.KnownUpTo;
    private long _lastTick;
    private long _bytes;
    private bool _isWriting;
    private bool _isDamaged;
    private long _refusedAt = long.MinValue / 2;

    /// <summary>The loop's tick at which a large replay is due. The core's clock stops during hibernation.</summary>
    private long _deadline;

    /// <summary>Whether the next checkpoint cannot be postponed indefinitely.</summary>
    public bool HasDeadline => _bytes > SmallReplay;

    public bool NeedsTicks => _isWriting || owner.Log.Log.AwaitsCheckpoint || IsOverdue;

    private bool IsOverdue => HasDeadline && owner.Loop.Now >= _deadline;

    public void Written(long bytes)
    {
        if (!HasDeadline)
            _deadline = owner.Loop.Now + options.InTicks(options.CheckpointInterval);
        _bytes += bytes;
        if (_bytes >= options.CheckpointBytes)
            _deadline = Math.Min(_deadline, owner.Loop.Now + options.InTicks(options.ShortestCheckpointInterval));
    }

    public void Tick(RaftCore core)
    {
        long age = core.Now - _lastTick;
        if (owner.Log.Log.AwaitsCheckpoint && core.Now - _refusedAt >= options.InTicks(options.FullDiskRetry))
            Take(core);
        if (_bytes == 0)
            return;

        bool due = IsOverdue || age >= options.InTicks(options.CheckpointInterval)
            || (_bytes >= options.CheckpointBytes && age >= options.InTicks(options.ShortestCheckpointInterval));
        if (due)
            Take(core);
    }

    /// <summary>Rewrites a corrupt or outdated checkpoint, even if the applied index has not advanced.</summary>
    public void Renew(RaftCore core)
    {
        _isDamaged = true;
        Take(core);
    }

    /// <summary>Starts a checkpoint. Returns null if there is no new state to save, or a write is in flight.</summary>
    public Task<bool>? Take(RaftCore core)
    {
        LogIndex index = owner.Log.Applied;
        if (_isWriting || owner.LostState.IsLost || owner.Log.Log.TermOf(index) is not { } term)
            return null;

        if (index < _last || (index == _last && !_isDamaged))
        {
            _bytes = 0;
            return null;
        }

        ArrayBufferWriter<byte> state = StateOf(core);
        LogIndex before = _last;
        bool replacesDamaged = _isDamaged;
        _isDamaged = false;
        (_last, _lastTick, _bytes, _isWriting) = (index, core.Now, 0, true);
        return WriteAsync(new LogCheckpoint(index, term, state.WrittenMemory), before, replacesDamaged, core);
    }

    /// <summary>
    /// A snapshot of the applied state, or null if this replica has no complete one. A leader that is not ready serves
    /// it too: it may need that very replica to commit the first entry of its term.
    /// </summary>
    public LogBase? Base(RaftCore core)
    {
        PartitionLog log = owner.Log.Log;
        LogIndex index = owner.Log.Applied;
        if (owner.LostState.IsLost || log.TermOf(index) is not { } term || index < log.SendableIndex - 1)
            return null;

        var checkpoint = new LogCheckpoint(index, term, StateOf(core).WrittenMemory);
        return log.BaseWith(checkpoint);
    }

    /// <summary>
    /// DISK. Flushes a relaxed log up to the index, and returns whether that succeeded. All replicas of a relaxed group
    /// may lose committed entries, so a checkpoint or snapshot must never be ahead of the flushed log.
    /// </summary>
    public static bool HoldsFlushed(GroupOwner owner, LogIndex index)
    {
        if (!owner.Unflushed.IsRelaxed || owner.Log.Log.FlushedIndex >= index)
            return true;

        owner.Lane.FlushNow(owner);
        return owner.Log.Log.FlushedIndex >= index;
    }

    private ArrayBufferWriter<byte> StateOf(RaftCore core)
    {
        var state = new ArrayBufferWriter<byte>(256);
        CheckpointHead.Write(state, owner.Log.HighWatermark, core.CommittedConfiguration);
        owner.Machine.WriteCheckpoint(state);
        return state;
    }

    private async Task<bool> WriteAsync(
        LogCheckpoint checkpoint, LogIndex before, bool replacesDamaged, RaftCore core)
    {
        bool isWritten = false;
        try
        {
            // These cases use the log's segments, so its appends must wait.
            PartitionLog log = owner.Log.Log;
            if (owner.Unflushed.IsRelaxed || replacesDamaged || log.AwaitsCheckpoint)
                return isWritten = await owner.Lane.RunAsync(() => Write(checkpoint, replacesDamaged));

            isWritten = await owner.Lane.RunBesideAppendsAsync(() => WriteFile(checkpoint));
            return await owner.Lane.RunAsync(DeleteCoveredSegments);
        }
        catch (Exception failure) when (GroupOwner.IsUnexpected(failure))
        {
            owner.Fail(failure);
            return false;
        }
        finally
        {
            owner.Replica.Tell(_ =>
            {
                _isWriting = false;
                if (!isWritten)
                    (_last, _refusedAt) = (before, core.Now);
            });
        }
    }

    private bool Write(LogCheckpoint checkpoint, bool replacesDamaged)
    {
        if (!HoldsFlushed(owner, checkpoint.Index))
            throw new StorageException($"the log of {owner.Id} is not flushed up to {checkpoint.Index}");

        PartitionLog log = owner.Log.Log;
        if (replacesDamaged && !log.IsCheckpointWhole())
            log.SetCheckpointAside();
        return WriteFile(checkpoint) && DeleteCoveredSegments();
    }

    private bool WriteFile(LogCheckpoint checkpoint)
    {
        owner.Log.Log.WriteCheckpoint(checkpoint.Index, checkpoint.Term, checkpoint.State.Span);
        return true;
    }

    private bool DeleteCoveredSegments()
    {
        if (!owner.IsClosed && !owner.HasFailed && owner.Log.Log.AwaitsCheckpoint)
            owner.Log.Log.Maintain();
        return true;
    }
}
