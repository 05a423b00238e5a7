using System.Collections.Immutable;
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
            GroupState known = resources.Journal.Get(id);
            var position = new ReplicaPosition(log.LastTerm, log.LastIndex, known.Term) { NextOffset = log.NextOffset };
            if (resources.FileSystem.FileExists(GapMark.PathOf(directory, log)))
                return position with { LastTerm = Term.Zero, LastIndex = new LogIndex(self.Value + 1L) };

            // A log that was downloaded from the backup has neither a vote nor a commit index.
            return (known.VotedFor != BrokerId.None || known.Commit > LogIndex.Zero)
                && known is { LostPower: false, HasUncertainTail: false }
                && log is { Damage: null, Recovery.HasUncertainTail: false } && TryFindVoters(log, out var voters)
                    ? position with { IsIntact = true, IsTakenIn = known.IsTakenIn, Voters = voters }
                    : position;
        });

    /// <summary>
    /// Applies the plan to one replica, and returns the end of its records if it is a source. Repeatable after a crash.
    /// The caller flushes the vote journal.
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
            log.AppendVoters(plan.Term, plan.Voters);
        OffsetGap gap = plan.Gap ?? new(log.NextOffset.Value, log.NextOffset.Value);
        log.AppendGap(plan.Term, new Offset(gap.End));
        log.WriteAll();
        log.Close();
        return new Offset(gap.First);
    }

    /// <summary>False if the log cannot be read, or ends during a change of its voters.</summary>
    /// <param name="voters">Default if the log has no configuration.</param>
    private static bool TryFindVoters(PartitionLog log, out ImmutableArray<BrokerId> voters)
    {
        (voters, LogIndex from) = (default, log.FirstIndex);
        Members? last = null;
        try
        {
            if (log.ReadCheckpoint() is { } checkpoint)
            {
                CheckpointHead.Split(checkpoint.State.Span, out _, out ConfigurationEntry? committed);
                (last, from) = (committed?.Configuration, checkpoint.Index + 1);
            }

            foreach (LogEntry entry in log.Replay(from))
            {
                if (entry.Kind != EntryKind.Configuration)
                    continue;
                if (!ConfigurationCodec.TryDecode(entry.Payload.Span, out last))
                    return false;
            }
        }
        catch (StorageException)
        {
            return false;
        }

        voters = last?.AllVoters ?? default;
        return last is not { IsJoint: true };
    }

    private PartitionLog Open(PartitionId id) =>
        PartitionLog.Open(resources, directory.MakePartition(id), id, directory.Incarnation, LogOptions.Default);
}
