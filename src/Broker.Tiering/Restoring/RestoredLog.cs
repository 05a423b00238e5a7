using Broker.Metadata;
using Broker.Model;
using Broker.Server.Reconciliation;
using Broker.Storage;

namespace Broker.Tiering.Restoring;

/// <summary>The log of a replica that is written from a backup while it does not run.</summary>
internal sealed class RestoredLog(DataDirectory directory, LogResources resources, TopicImage topic, PartitionId id)
    : IDisposable
{
    private PartitionLog? _log;

    /// <summary>Opens the log if necessary. The other members replace it.</summary>
    public PartitionLog Log => _log ??= PartitionLog.Open(
        resources, directory.MakePartition(id), id, directory.Incarnation, ReplicaPort.OptionsOf(topic.Settings));

    public SegmentParts Parts { get; } = new(resources.FileSystem, directory.PartitionPath(id));

    /// <summary>A snapshot takes effect when the log is next opened.</summary>
    public void Install(LogBase snapshot)
    {
        Log.BeginAnewFrom(snapshot);
        Dispose();
    }

    public void Delete()
    {
        if (resources.FileSystem.DirectoryExists(directory.PartitionPath(id)))
            Log.Delete();
        _log = null;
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
}
