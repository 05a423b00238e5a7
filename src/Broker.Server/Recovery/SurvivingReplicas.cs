using System.Runtime.ExceptionServices;
using Broker.Metadata;
using Broker.Model;
using Broker.Raft;
using Broker.Replication;
using Broker.Storage;
using Members = Broker.Raft.Configuration;

namespace Broker.Server.Recovery;

/// <summary>Inspects and rewrites a survivor's partition logs while no replica runs.</summary>
internal sealed class SurvivingReplicas(DataDirectory directory, LogResources resources)
{
    /// <summary>
    /// Survivors that download a partition at different times can lack different objects, which terms and indexes do
    /// not show. So a log with gaps gets a position in term 0 that no other has, and is the only source or is deleted.
    /// </summary>
    public Dictionary<PartitionId, ReplicaPosition> Positions(BrokerId self) =>
        directory.Partitions().ToDictionary(id => id, id =>
        {
            using PartitionLog log = Open(id);
            Term current = resources.Journal.Get(id).Term;
            return resources.FileSystem.FileExists(GapMark.PathOf(directory, log))
                ? new ReplicaPosition(Term.Zero, new LogIndex(self.Value + 1L), current)
                : new ReplicaPosition(log.LastTerm, log.LastIndex, current);
        });

    /// <summary>
    /// Applies the plan to one replica, and returns its end offset if it is a source. Repeatable after a crash. The
    /// caller flushes the vote journal.
    /// </summary>
    public Offset? Apply(PartitionId id, RecoveredPartition plan, SurvivorInventory own)
    {
        bool hasGaps = own.Replicas.GetValueOrDefault(id) is { LastTerm.Value: 0, LastIndex.Value: > 0 };
        if (hasGaps && !plan.Sources.Contains(own.Broker))
            Open(id).Delete();

        bool isSource;
        using (PartitionLog found = Open(id))
        {
            // Sources append identical entries. One that has lost entries since its inventory follows the others.
            bool isUnchanged = found.LastTerm == plan.Term
                || found.LastIndex == own.Replicas.GetValueOrDefault(id).LastIndex;
            isSource = plan.Sources.Contains(own.Broker) && (isUnchanged || plan.Sources.Length == 1);
            found.AcceptLoss(plan.Term, isTakenIn: isSource);
        }

        if (!isSource)
            return null;

        using PartitionLog log = Open(id);
        if (log.LastTerm != plan.Term)
            AppendConfiguration(log, plan);
        return log.NextOffset;
    }

    private static void AppendConfiguration(PartitionLog log, RecoveredPartition plan)
    {
        Members members = Members.Of(VoterSet.Of(plan.Voters.AsSpan()));
        byte[] payload = new byte[ConfigurationCodec.SizeOf(members)];
        ConfigurationCodec.Encode(members, payload);
        var point = new AppendPoint(log.LastIndex + 1, plan.Term, log.NextOffset, Mark: default);
        LogEntry entry = point.Seal(EntryKind.Configuration, payload);
        log.Append(entry);
        entry.Buffer.Release();
        if (log.WritePending() is { Status: not WriteStatus.Ok } failed)
        {
            ExceptionDispatchInfo.Throw(
                failed.Error ?? new StorageException($"Cannot append to the log of {log.Group}: {failed.Status}"));
        }
        log.Close();
    }

    private PartitionLog Open(PartitionId id) =>
        PartitionLog.Open(resources, directory.MakePartition(id), id, directory.Incarnation, LogOptions.Default);
}
