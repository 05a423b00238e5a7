using Broker.Model;
using Broker.Raft;
using Broker.Storage;
using Microsoft.Extensions.Logging;

namespace Broker.Replication;

/// <summary>
/// Opens a group from its files: log, votes, checkpoint and replay. Runs on a disk thread before the group is
/// registered, so the replica neither responds to a message nor leads until its whole state is recovered.
/// </summary>
internal sealed class GroupOpening(GroupContext context, ReplicaHostEnvironment environment)
{
    private const int ReplayStepBytes = 64 << 10;

    /// <summary>The directories that this process has flushed, which made their existing entries durable.</summary>
    private readonly HashSet<string> _durable = new(StringComparer.Ordinal);

    /// <summary>Call after deletions. A later opening flushes its parent directories again.</summary>
    public void ForgetDirectories()
    {
        lock (_durable)
            _durable.Clear();
    }

    public GroupOwner Open(ReplicaSpec spec, IReplicaStateMachine machine, OwnerLoop loop, WriteLane lane)
    {
        long begun = environment.Time.GetTimestamp();
        if (spec.HasDirectory)
            MakeDurable(spec.Directory);
        else
            MakeDirectory(spec.Directory, lane);
        bool isUnknown = context.Journal.Get(spec.Id).Mark == LogIndex.Zero;
        var log = PartitionLog.Open(
            environment.Storage, spec.Directory, spec.Id, context.Mesh.Self.Incarnation, spec.Log);
        try
        {
            log.IsCoordinator = spec.IsCoordinator;
            GroupState known = context.Journal.Get(spec.Id);
            var groupLog = new GroupLog(log, machine, context);
            long replayed = Recover(log, groupLog, machine, known, out LogIndex commit);
            if (isUnknown)
                FindLogStarts(log, groupLog, commit);
            if (replayed > 0)
                context.Log.Replayed(spec.Id, replayed, environment.Time.GetElapsedTime(begun));
            var hard = new HardState(known.Term, known.VotedFor);
            bool forgot = spec.Abstains && !known.IsTakenIn;
            var start = new RaftStart(hard, commit, forgot || log.Damage is not null)
            {
                HasForgottenVotes = forgot,
                IsRelaxed = spec.IsRelaxed,
                MayHaveLostTail = MayHaveLostTail(spec, log, known) || log.Recovery.HasUncertainTail,
                TailBound = log.Recovery.TailBound,
                Committed = groupLog.Configurations.Restored,
                Configurations = groupLog.Configurations.TakeAll(),
            };
            if (forgot && spec.IsOnlyReplica)
                start = RecoverVoteFromLog(start, log);
            var core = new RaftCore(
                context.Self, spec.Voters, start, new PartitionLogView(log), context.Options.Raft, loop.Random)
            {
                GraceTicks = context.GraceTicks,
            };
            var replica = new Replica(spec.Id, log, context.Options);
            var parts = new GroupParts(groupLog, machine, core, spec.Directory, spec.IsRelaxed);
            var owner = new GroupOwner(context, replica, loop, lane, parts);
            replica.Begin(owner);
            if (groupLog.KnownUpTo < log.SendableIndex - 1)
                owner.LostState.Begin(spec.IsCoordinator);
            log.DamageFound = damage => replica.Tell(owner => owner.Quarantine(damage));
            replica.PublishCommit(commit);
            return owner;
        }
        catch
        {
            log.Dispose();
            throw;
        }
    }

    /// <summary>Deletes the directory. The deletion is durable on return.</summary>
    public void Delete(string directory)
    {
        IFileSystem files = environment.Storage.FileSystem;
        DirectoryContents.Delete(files, directory);
        files.FlushDirectory(Path.GetDirectoryName(directory)!);
    }

    /// <summary>A sole voter has voted only for itself, so its intact log can replace a lost vote journal.</summary>
    private RaftStart RecoverVoteFromLog(RaftStart start, PartitionLog log)
    {
        ConfigurationEntry? latest = start.Configurations is [.., var last] ? last : start.Committed;
        if (log.Damage is not null || latest?.Configuration.AllVoters is not [var voter] || voter != context.Self)
            return start;

        return start with
        {
            Hard = start.Hard.Term < log.LastTerm ? new HardState(log.LastTerm, voter) : start.Hard,
            Abstains = false,
            HasForgottenVotes = false,
            MayHaveLostTail = true,
        };
    }

    private bool MayHaveLostTail(ReplicaSpec spec, PartitionLog log, in GroupState known)
    {
        if (spec.IsRelaxed && environment.Power is null)
            throw new InvalidOperationException($"{spec.Id} is relaxed, but power-loss detection is not configured.");

        if (log.Recovery is { HasUncertainTail: true, Damage: null })
            context.Log.UncertainTail(spec.Id, log.LastIndex, log.NextOffset);
        if (!known.LostPower)
            return false;

        if (spec.IsRelaxed)
            context.Log.LacksTail(spec.Id, log.LastIndex, log.NextOffset, spec.Voters);
        else
            context.Journal.RecordFilled(spec.Id);
        return spec.IsRelaxed;
    }

    // The parent is flushed before the replica starts, and the groups of a new topic share that flush.
    private void MakeDirectory(string path, WriteLane lane)
    {
        IFileSystem files = environment.Storage.FileSystem;
        if (files.DirectoryExists(path))
        {
            MakeDurable(path);
            return;
        }

        string parent = Path.GetDirectoryName(path)
            ?? throw new StorageException($"{path} has no parent directory");
        MakeDirectory(parent, lane);

        // If another lane reopens the directory before this lane's round, that lane must flush the parent itself.
        lock (_durable)
        {
            files.CreateDirectory(path);
            _durable.Remove(parent);
        }

        lane.AddDirectory(parent);
    }

    // An existing directory entry may be only in the page cache, if the process that created it crashed.
    private void MakeDurable(string path)
    {
        lock (_durable)
        {
            while (path != environment.DataRoot && Path.GetDirectoryName(path) is { } parent && _durable.Add(parent))
            {
                environment.Storage.FileSystem.FlushDirectory(parent);
                path = parent;
            }
        }
    }

    /// <summary>
    /// Restores the state machine from the checkpoint and replays the entries after it. Then applies those that are
    /// known to be committed: up to the recorded commit index, as far as the log still has them.
    /// </summary>
    private static long Recover(
        PartitionLog log, GroupLog groupLog, IReplicaStateMachine machine, in GroupState known, out LogIndex commit)
    {
        LogIndex restored = log.FirstIndex - 1;
        groupLog.StartAt(log.FirstOffset);
        if (log.ReadCheckpoint() is { } checkpoint)
        {
            ReadOnlySpan<byte> state = CheckpointHead.Split(
                checkpoint.State.Span, out Offset highWatermark, out ConfigurationEntry? configuration);
            machine.Restore(state);
            groupLog.Configurations.Restored = configuration;
            groupLog.KnownUpTo = checkpoint.Index;
            if (checkpoint.Index <= log.LastIndex)
            {
                groupLog.StartAt(highWatermark);
                restored = checkpoint.Index;
            }
            else if (checkpoint.Index >= log.SendableIndex - 1)
            {
                // Compacted entries are committed, and the checkpoint covers them.
                groupLog.StartAt(log.SendableOffset);
                restored = log.SendableIndex - 1;
            }
        }

        long replayed = 0;
        long unapplied = 0;
        foreach (LogEntry entry in log.Replay(restored + 1))
        {
            groupLog.Replay(entry);
            replayed++;

            // A state machine keeps entries in memory until they are committed.
            unapplied += entry.Payload.Length;
            if (unapplied >= ReplayStepBytes && entry.Index <= known.Commit && entry.Index > groupLog.KnownUpTo)
            {
                machine.Committed(entry.Index, entry.NextOffset);
                unapplied = 0;
            }
        }

        commit = LogIndex.Max(restored, LogIndex.Min(known.Commit, log.LastIndex));
        groupLog.CommitTo(commit);
        return replayed;
    }

    /// <summary>
    /// Recovers the log start from the log's own entries. This is needed when the vote journal, which stores it, was
    /// lost, because the entries that a checkpoint covers are not replayed.
    /// </summary>
    private static void FindLogStarts(PartitionLog log, GroupLog groupLog, LogIndex upTo)
    {
        try
        {
            foreach (LogEntry entry in log.Replay(log.FirstIndex))
            {
                if (entry.Index > upTo)
                    return;
                if (entry.Kind == EntryKind.LogStart)
                    groupLog.RestoreLogStart(entry);
            }
        }
        catch (StorageException) when (log.Damage is not null)
        {
            // This scan found corruption. The replica is quarantined, and gets the log start when it is re-replicated.
        }
    }
}
