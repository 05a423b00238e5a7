using Broker.Model;
using Broker.Storage;
using DotNext.IO.Log;
using DotNext.Net.Cluster;
using DotNext.Net.Cluster.Consensus.Raft;
using DotNext.Net.Cluster.Consensus.Raft.StateMachine;

namespace Broker.MetadataQuorum;

// DotNext's log flushes on commit, but lets a follower acknowledge, and a leader count itself, before that. It writes
// terms and votes through. This class reimplements the interface that DotNext calls, and closes these gaps:
//   - An append returns only when its entries, their files' directory entries, and the checkpoint that includes them
//     are durable. The LastEntryIndex that DotNext sees is the last durable one.
//   - Entries that the log already has are not appended again: a delayed request would truncate the later ones.
//   - Before an older leader's entries are overwritten, the log is truncated on disk, so that a crash never leaves
//     the head of one history with the tail of another.
//   - An entry of a past term is refused, because DotNext's leadership check and its append are not atomic.
//   - An entry is refused up front if the disk has no space for it: DotNext's log never recovers from a failed write.
//   - A configuration is appended only once the previous one is active. DotNext activates one when it is applied, so
//     a voter could otherwise be two changes behind its log, and win with a majority that misses the newest one's.
//   - The files are verified before any entry is applied. DotNext does both at the same time.
//   - Term, vote and last index also go to the promises file before a peer sees them, for LogVerifier.
//   - Entries after a snapshot are dropped if they belong to another history. DotNext keeps them.
//   - Replication goes through LogSender.
// One append runs at a time. The gate also limits DotNext's flusher to one waiter, which is all that it supports.

/// <summary>The metadata log: DotNext's write-ahead log, extended to flush before every acknowledgement.</summary>
internal sealed class QuorumLog : WriteAheadLog, IPersistentState
{
    private readonly SemaphoreSlim _gate = new(1, 1);
    private readonly LogFiles _files;
    private readonly DiskReserve _reserve;
    private readonly VoterStore _voters;
    private readonly PromiseStore _promises;
    private long _lastDurable;
    private long _leadsIn = -1;
    private long _failedToLeadIn = -1;
    private volatile bool _isFull;

    public QuorumLog(
        Options options, IStateMachine machine, LogFiles files, DiskReserve reserve, VoterStore voters)
        : base(options, machine)
    {
        if (HostPlatform.UsesPortableIo)
            LogHandles.ReopenShared(this, options.Location);
        _files = files;
        _reserve = reserve;
        _voters = voters;
        _reserve.EnsureSlice();
        _promises = files.OpenPromises(new LogBounds(LastCommittedEntryIndex, LastEntryIndex));
        _files.FlushNames();
        _lastDurable = LastEntryIndex;
    }

    /// <summary>Called once all entries on disk are verified. No entry may be applied before that.</summary>
    public Action Checked { get; init; } = () => { };

    /// <summary>Called when this voter becomes a candidate, with the write of its vote, which it must run.</summary>
    public Action<Action> Campaigning { get; set; } = write => write();

    /// <summary>The same for a vote for another candidate.</summary>
    public Action<Action> Voting { get; set; } = write => write();

    /// <summary>Called when a follower has committed more than this log's snapshot contains.</summary>
    public Action SnapshotRejected { get; init; } = () => { };

    /// <summary>An append was refused for lack of disk space, and none has been found since.</summary>
    public bool IsFull => _isFull;

    /// <summary>
    /// The last term whose first entry this voter could not append after it won the election; −1 if none. DotNext
    /// then stays a candidate without a timer.
    /// </summary>
    public long FailedToLeadIn => Volatile.Read(ref _failedToLeadIn);

    /// <summary>The last term in which this voter began to lead; −1 if it never has.</summary>
    public long LeadsIn => Volatile.Read(ref _leadsIn);

    public long Term => _promises.State.Term;

    long IAuditTrail.LastEntryIndex => Volatile.Read(ref _lastDurable);

    /// <summary>Checks every entry, and applies those that are committed.</summary>
    public override Task InitializeAsync(CancellationToken token = default)
    {
        // The base method verifies the entries synchronously, before its first await.
        Task applied = base.InitializeAsync(token);
        if (!applied.IsFaulted && !applied.IsCanceled)
        {
            Checked();
        }

        return applied;
    }

    /// <summary>Measures the free disk space, and updates <see cref="IsFull"/>.</summary>
    public bool HasFreeDiskSpace()
    {
        _isFull = !_reserve.EnsureSlice();
        return !_isFull;
    }

    /// <summary>A sole voter holds no election, and starts a new term by itself.</summary>
    public async ValueTask BeginTermAloneAsync(CancellationToken token)
    {
        await ((IPersistentState)this).UpdateTermAsync(Term + 1, resetLastVote: true, token);
        Volatile.Write(ref _leadsIn, Term);
    }

    /// <summary>Enters a term with a vote for its leader, since any vote from an earlier membership is lost.</summary>
    public async ValueTask FollowAsync(long term, BrokerId leader, CancellationToken token)
    {
        await ((IPersistentState)this).UpdateTermAsync(term, resetLastVote: true, token);
        await ((IPersistentState)this).UpdateVotedForAsync(
            ClusterMemberId.FromEndPoint(VoterAddress.Of(leader)), token);
    }

    bool IPersistentState.IsVotedFor(in ClusterMemberId id) => _promises.State.Vote is not { } vote || vote == id;

    ValueTask<long> IPersistentState.IncrementTermAsync(ClusterMemberId member, CancellationToken token)
    {
        Campaigning(() => _promises.UpdateState(state => new TermAndVote(state.Term + 1, member)));
        return new(Term);
    }

    ValueTask IPersistentState.UpdateTermAsync(long term, bool resetLastVote, CancellationToken token)
    {
        _promises.UpdateState(
            state => new TermAndVote(term, resetLastVote && term != state.Term ? null : state.Vote));
        return ValueTask.CompletedTask;
    }

    ValueTask IPersistentState.UpdateVotedForAsync(ClusterMemberId member, CancellationToken token)
    {
        Voting(() => _promises.UpdateState(state => state with { Vote = member }));
        return ValueTask.CompletedTask;
    }

    async ValueTask<long> IAuditTrail.CommitAsync(long endIndex, CancellationToken token)
    {
        _promises.RaiseCommitIndex(Math.Min(endIndex, LastEntryIndex));
        return await CommitAsync(endIndex, token);
    }

    /// <summary>The leader's own entries: proposals, and the one that opens its term.</summary>
    async ValueTask<long> IAuditTrail<IRaftLogEntry>.AppendAsync<TEntry>(TEntry entry, CancellationToken token)
    {
        await _gate.WaitAsync(token);
        try
        {
            RequireRoom();
            var proposal = entry is IInputLogEntry { Context: Proposal context } ? context : null;
            if (entry.Term != Term || (proposal is not null && proposal.Term != LeadsIn))
            {
                throw new StaleTermException(entry.Term, Term);
            }

            if (proposal is not null)
            {
                proposal.Written = true;
            }

            long index = await AppendAsync(entry, token);
            await MakeDurableAsync();
            if (proposal is null && !entry.IsConfiguration)
            {
                Volatile.Write(ref _leadsIn, entry.Term);
            }

            return index;
        }
        catch (StorageFullException) when (entry.Term != LeadsIn)
        {
            Volatile.Write(ref _failedToLeadIn, entry.Term);
            throw;
        }
        finally
        {
            _gate.Release();
        }
    }

    /// <summary>Appends a snapshot from the leader, or one entry at a given index.</summary>
    async ValueTask IAuditTrail<IRaftLogEntry>.AppendAsync<TEntry>(
        TEntry entry, long startIndex, CancellationToken token)
    {
        await _gate.WaitAsync(token);
        try
        {
            RequireRoom();
            await (entry.IsSnapshot
                ? DropConflictingTailAsync(startIndex, entry.Term, token)
                : CutAsync(startIndex, token));
            await AppendAsync(entry, startIndex, token);
            if (entry.IsSnapshot)
            {
                _promises.SetInstalledIndex(startIndex);
            }

            await MakeDurableAsync();
        }
        finally
        {
            _gate.Release();
        }
    }

    /// <summary>Appends the leader's entries on a follower, skipping those that it already has.</summary>
    async ValueTask IAuditTrail<IRaftLogEntry>.AppendAsync<TEntry>(
        ILogEntryProducer<TEntry> entries, long startIndex, bool skipCommitted, CancellationToken token)
    {
        await _gate.WaitAsync(token);
        try
        {
            for (long index = startIndex; await entries.MoveNextAsync(); index++)
            {
                if (!await HoldsAsync(index, entries.Current.Term, token))
                {
                    RequireRoom();
                    await CutAsync(index, token);
                    await AppendInSectionsAsync(new RemainingEntries<TEntry>(entries), index, token);
                    return;
                }
            }
        }
        finally
        {
            _gate.Release();
        }
    }

    /// <summary>Reads entries. Reads for replication go through <see cref="LogSender"/>.</summary>
    ValueTask<TResult> IAuditTrail<IRaftLogEntry>.ReadAsync<TResult>(
        ILogEntryConsumer<IRaftLogEntry, TResult> reader, long startIndex, long endIndex, CancellationToken token) =>
        reader is ILogEntryConsumer<IRaftLogEntry, Result<ReplicationStatus>> follower
            && new LogSender(this, follower).SendAsync(startIndex, endIndex, token) is Task<TResult> sending
                ? new ValueTask<TResult>(sending)
                : ReadAsync(reader, startIndex, endIndex, token);

    // DotNext can shorten its log only by overwriting, so the entry at the snapshot's index is replaced with a copy.
    private async ValueTask DropConflictingTailAsync(long index, long term, CancellationToken token)
    {
        if (index >= LastEntryIndex)
        {
            return;
        }

        CopiedEntry own;
        using (LogEntryReader reader = await ReadAsync(index, index, token))
            own = new CopiedEntry(reader[0]);
        if (own.Term != term)
        {
            await CutAsync(index, token);
            await AppendAsync(own, index, CancellationToken.None);
            await MakeDurableAsync();
        }
    }

    private async ValueTask AppendInSectionsAsync<TEntry>(
        RemainingEntries<TEntry> entries, long first, CancellationToken token)
        where TEntry : IRaftLogEntry
    {
        while (!entries.Ended)
        {
            long index = first + entries.Given;
            if (entries.AtConfiguration)
            {
                await EnforceBeforeAsync(index, token);
            }

            await AppendAsync(entries, index, skipCommitted: false, token);
            await MakeDurableAsync();
        }
    }

    // A leader appends a configuration only after the previous one is committed, so that one can be activated.
    private async ValueTask EnforceBeforeAsync(long index, CancellationToken token)
    {
        for (long before = index - 1; before > LastAppliedIndex; before--)
        {
            using LogEntryReader reader = await ReadAsync(before, before, token);
            if (reader[0].IsConfiguration)
            {
                await _voters.SaveConfigurationAsync(reader[0], before, token);
                return;
            }
        }
    }

    private void RequireRoom()
    {
        if (!HasFreeDiskSpace())
        {
            throw new StorageFullException(
                "no disk space for the metadata log: the reserve is exhausted; free disk space");
        }
    }

    private async ValueTask<bool> HoldsAsync(long index, long term, CancellationToken token)
    {
        if (index <= LastCommittedEntryIndex)
        {
            return true;
        }

        // The entries of a cancelled append may be only in memory, so they are written again.
        if (index > Math.Min(LastEntryIndex, _lastDurable))
        {
            return false;
        }

        using LogEntryReader reader = await ReadAsync(index, index, token);
        return reader[0].Term == term;
    }

    private async ValueTask CutAsync(long index, CancellationToken token)
    {
        if (index <= LastEntryIndex)
        {
            if (LastEntryIndex > _lastDurable)
            {
                // Flush a cancelled append's entries: the truncation waits for the checkpoint to include them.
                await FlushAsync(CancellationToken.None);
            }

            Volatile.Write(ref _lastDurable, Math.Min(index - 1, _lastDurable));
            _promises.SetLastIndex(_lastDurable);
            await _files.CutAsync(index, LastEntryIndex, LastCommittedEntryIndex, token);
        }
    }

    // Not cancellable, because appended entries must not stay only in memory.
    private async ValueTask MakeDurableAsync()
    {
        using (_files.TrackFlush())
            await FlushAsync(CancellationToken.None);
        _files.FlushNames();
        _promises.SetLastIndex(LastEntryIndex);
        Volatile.Write(ref _lastDurable, LastEntryIndex);
    }
}
