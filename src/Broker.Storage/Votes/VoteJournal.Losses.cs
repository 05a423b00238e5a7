using Broker.Model;

namespace Broker.Storage;

/// <content>What a replica has lost of its log, and that it was made up for.</content>
public sealed partial class VoteJournal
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

    /// <summary>The first damaged entry, or 0 once the log was filled again.</summary>
    public void RecordDamage(PartitionId group, LogIndex at)
    {
        lock (_gate)
            Put(group, StateOf(group) with { DamagedAt = at });
    }

    /// <summary>
    /// The group counts this replica again, which an earlier life of the data directory was part of. To be recorded
    /// once term and vote are durable.
    /// </summary>
    public void RecordTakenIn(PartitionId group)
    {
        lock (_gate)
            Put(group, StateOf(group) with { IsTakenIn = true });
    }

    /// <summary>
    /// What was written and not flushed is gone: every group that was ever in a term may lack the end of its log.
    /// </summary>
    public void RecordPowerLoss()
    {
        lock (_gate)
        {
            foreach ((PartitionId group, GroupState state) in _states.ToArray())
                Put(group, state with { LostPower = state.LostPower || state.Term > Term.Zero });
        }
    }

    /// <summary>A leader has filled the log since the power failed, or nothing was lost by that.</summary>
    public void RecordFilled(PartitionId group)
    {
        lock (_gate)
        {
            if (StateOf(group) is { LostPower: true } state)
                Put(group, state with { LostPower = false });
        }
    }

    /// <summary>
    /// The log is deleted and the group is not: term and vote still bind, and whatever log there will be is taken for
    /// damaged from its first entry on, until a leader has filled it.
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
