using Broker.Model;

namespace Broker.Storage;

/// <content>Records losses in a replica's log, and their repair.</content>
internal sealed partial class VoteJournal
{
    /// <summary>Sets or clears <see cref="GroupState.HasUncertainTail"/>.</summary>
    internal void RecordUncertainTail(PartitionId group, bool isUncertain)
    {
        lock (_gate)
            Put(group, StateOf(group) with { HasUncertainTail = isUncertain });
    }

    /// <summary>The log lost its end: entries that replace it must not be treated as committed.</summary>
    internal void LowerCommit(PartitionId group, LogIndex last)
    {
        lock (_gate)
            Put(group, StateOf(group) with { Commit = LogIndex.Min(StateOf(group).Commit, last) });
    }

    /// <summary>Records the first corrupt entry, or 0 once the log is re-replicated.</summary>
    public void RecordDamage(PartitionId group, LogIndex at)
    {
        lock (_gate)
            Put(group, StateOf(group) with { DamagedAt = at });
    }

    /// <summary>
    /// Records that the group has readmitted this replica after a change of incarnation. Call it once term and vote are
    /// durable.
    /// </summary>
    public void RecordTakenIn(PartitionId group)
    {
        lock (_gate)
            Put(group, StateOf(group) with { IsTakenIn = true });
    }

    /// <summary>
    /// Records that unflushed writes were lost. Every group that has had a term may lack the tail of its log.
    /// </summary>
    public void RecordPowerLoss()
    {
        lock (_gate)
        {
            foreach ((PartitionId group, GroupState state) in _states.ToArray())
                Put(group, state with { LostPower = state.LostPower || state.Term > Term.Zero });
        }
    }

    /// <summary>Clears <see cref="GroupState.LostPower"/>: the replica has caught up, or it had lost nothing.</summary>
    public void RecordFilled(PartitionId group)
    {
        lock (_gate)
        {
            if (StateOf(group) is { LostPower: true } state)
                Put(group, state with { LostPower = false });
        }
    }

    /// <summary>
    /// Records that the log is deleted while the group still exists. Term and vote still bind, and a future log counts
    /// as corrupt from its first entry until a leader has re-replicated it.
    /// </summary>
    public void RecordLogLoss(PartitionId group)
    {
        lock (_gate)
        {
            GroupState state = StateOf(group);
            Put(group, new GroupState
            {
                Term = state.Term,
                VotedFor = state.VotedFor,
                IsTakenIn = state.IsTakenIn,
                DamagedAt = LogIndex.Zero + 1,
            });
        }
    }

    // Without its newest blocks, or without the newer file's content, a journal still reads as a valid older one.
    private void CheckForRollback(string directory, VoteSlot newest)
    {
        (long generation, long sequence) = Progress.Load(newest.Generation, _states.ContainsKey);
        if ((generation, sequence).CompareTo((newest.Generation, newest.LastSequence)) > 0)
        {
            throw new VoteJournalDamagedException(
                $"the vote journal in {directory} ends at block {newest.LastSequence} of generation "
                + $"{newest.Generation}, but block {sequence} of generation {generation} was flushed");
        }

        for (int slot = 0; slot < _slots.Length; slot++)
        {
            bool isObsolete = generation == newest.Generation && slot != (generation & 1);
            if (_slots[slot].Length < SmallestSlot && !isObsolete)
                throw new VoteJournalDamagedException($"{PathOf(directory, slot)} is truncated");
        }
    }
}
