using Broker.Metadata;
using Broker.Model;
using Broker.Server.Reconciliation;
using Broker.Server.Recovery;
using Broker.Storage;

namespace Broker.Tiering.Restoring;

/// <summary>The log of a replica that is written from a backup while it does not run.</summary>
internal sealed class RestoredLog(DataDirectory directory, LogResources resources, TopicImage topic, PartitionId id)
    : IDisposable
{
    /// <summary>Limits what a restarted standby must scan.</summary>
    private const long MaxUnflushedBytes = 64 << 20;

    private PartitionLog? _log;
    private long _flushedBytes;

    /// <summary>Opens the log if necessary. The other members replace it.</summary>
    public PartitionLog Log => _log ??= PartitionLog.Open(
        resources, directory.MakePartition(id), id, directory.Incarnation, ReplicaPort.OptionsOf(topic.Settings));

    public SegmentParts Parts { get; } = new(resources.FileSystem, directory.PartitionPath(id));

    /// <summary>A snapshot takes effect when the log is next opened.</summary>
    public void Install(LogBase snapshot)
    {
        Log.BeginAnewFrom(snapshot);
        Dispose();
        Parts.Clear();
    }

    /// <summary>Gives a log that has the entries up to a later snapshot's checkpoint that snapshot's state.</summary>
    public void Advance(LogBase snapshot)
    {
        MoveStart(snapshot);
        Log.WriteCheckpoint(snapshot.Checkpoint.Index, snapshot.Checkpoint.Term, snapshot.Checkpoint.State.Span);
    }

    /// <summary>Deletes the segments that a later snapshot no longer needs. Mostly writes nothing.</summary>
    public void Trim(LogBase snapshot)
    {
        MoveStart(snapshot);
        if (!Log.HasSegmentBelowStart && Log.SizeInBytes < _flushedBytes + MaxUnflushedBytes)
            return;

        // A log deletes only what is flushed, and covered by a checkpoint.
        Advance(snapshot);
        Log.Close();
        Dispose();
        Log.ReadCheckpoint();
        Log.Maintain();
        _flushedBytes = Log.SizeInBytes;
    }

    public void Delete()
    {
        if (resources.FileSystem.DirectoryExists(directory.PartitionPath(id)))
            Log.Delete();
        (_log, _flushedBytes) = (null, 0);
    }

    /// <summary>Declares the log complete, in the term of its last entry. Durable on return.</summary>
    public void Finish()
    {
        Term term = Log.LastTerm;
        Log.WriteAll();
        Log.Close();
        Dispose();
        if (Log.Damage is not null || Log.LastTerm != term)
            throw new StorageException($"{directory.PartitionPath(id)} is corrupt. Check the disk.");
        Log.AcceptLoss(term, isTakenIn: true);
        Dispose();
        resources.Journal.Flush();
    }

    public void Dispose()
    {
        _log?.Dispose();
        _log = null;
    }

    private void MoveStart(LogBase snapshot)
    {
        if (Log.LogStartIndex < snapshot.LogStartIndex || Log.DeletedBelow < snapshot.LogStartOffset)
            Log.SetLogStart(snapshot.LogStartIndex, snapshot.LogStartOffset);
    }
}
