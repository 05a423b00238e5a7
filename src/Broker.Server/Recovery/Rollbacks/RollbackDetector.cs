using System.Collections.Immutable;
using Broker.Model;
using Broker.Replication;
using Microsoft.Extensions.Logging;

namespace Broker.Server.Recovery.Rollbacks;

/// <summary>
/// Compares this broker's <see cref="HistoryTable"/> with those of its peers (docs/design/durability.md). Thread-safe.
/// </summary>
/// <param name="incarnation">See <see cref="DirectoryHistory.Incarnation"/>.</param>
/// <param name="rolledBack">
/// Gets the peer that has seen a newer state of this broker's directory. Called at most once, and only before
/// <see cref="TryBeginServing"/> succeeds or while <see cref="IsAlone"/>. Every connection is refused from then on.
/// </param>
internal sealed partial class RollbackDetector(
    BrokerId self, uint incarnation, HistoryTable stored, Action<BrokerId> rolledBack, ILogger logger) : IPeerHistory
{
    private readonly Lock _gate = new();

    /// <summary>The reason for each refused peer, until that peer is accepted or unregistered.</summary>
    private readonly SortedDictionary<BrokerId, string> _conflicts = [];

    /// <summary>The peers whose histories this process has received.</summary>
    private readonly SortedSet<BrokerId> _met = [];

    /// <summary>Each peer's last run that may have voted: it was connected while a leader was known.</summary>
    private readonly SortedDictionary<BrokerId, uint> _runsWithLeader = [];

    /// <summary>This broker's own history in it is durable.</summary>
    private volatile HistoryTable _table = stored;

    /// <summary>They enter the table once this broker serves, so that a wiped one joins the running side.</summary>
    private ImmutableSortedDictionary<BrokerId, DirectoryHistory> _forks = stored.Forks;
    private bool _isServing;
    private volatile bool _isAlone;
    private bool _isRolledBack;
    private bool _hasPeer;
    private bool _hasSeenLeader;

    /// <summary>The incarnation and run of a connected broker's process; null without a session.</summary>
    public Func<BrokerId, (uint Incarnation, uint Run)?> ProcessOf { get; init; } = _ => null;

    public HistoryTable Table => _table;

    /// <summary>
    /// The broker serves, but has neither registered nor accepted a peer. No other broker depends on its votes yet, so
    /// a reset still repairs a rollback.
    /// </summary>
    public bool IsAlone => _isAlone;

    /// <summary>Why a peer is refused, and the remedy; null if none is.</summary>
    public string? Conflict
    {
        get
        {
            lock (_gate)
                return _conflicts.Values.FirstOrDefault();
        }
    }

    public BrokerId[] Refused
    {
        get
        {
            lock (_gate)
                return [.. _conflicts.Keys];
        }
    }

    public bool HasMet(BrokerId peer)
    {
        lock (_gate)
            return _met.Contains(peer);
    }

    public byte[] Export(BrokerId peer) =>
        _table is { Brokers.IsEmpty: false } table ? table.Between(self, peer).Encode() : [];

    public string? Import(BrokerId peer, ReadOnlyMemory<byte> exported)
    {
        if (HistoryTable.Decode(exported) is not { } theirs)
            return $"broker {peer} sent a malformed directory history";

        lock (_gate)
        {
            _met.Add(peer);
            if (!_isRolledBack && theirs.Cluster == _table.Cluster && Merge(peer, theirs) is { } conflict)
            {
                if (_conflicts.TryAdd(peer, conflict))
                    LogConflict(logger, conflict);
                return conflict;
            }

            _conflicts.Remove(peer);
            _hasPeer = true;
            _isAlone &= _isRolledBack;
            return _isRolledBack ? $"broker {self} is restarting, because its data directory is an older copy" : null;
        }
    }

    /// <summary>
    /// Call while a metadata leader is known. A peer may then hold entries that were committed with the vote of a
    /// restored broker, and resetting that broker would not undo them.
    /// </summary>
    public void ObserveLeader()
    {
        foreach (BrokerId peer in _table.Brokers.Keys)
        {
            if (ProcessOf(peer) is not { } process)
                continue;
            lock (_gate)
                _runsWithLeader[peer] = process.Run;
        }

        lock (_gate)
            _hasSeenLeader |= _hasPeer;
    }

    /// <summary>Call before any replica opens. Returns false if the directory was found to be rolled back.</summary>
    public bool TryBeginServing(ClusterId cluster, bool isRegistered = true)
    {
        lock (_gate)
        {
            _isAlone = !isRegistered && !_hasPeer;
            _table = _table with { Cluster = cluster, WasRolledBack = false, Forks = _forks };
            return _isServing = !_isRolledBack;
        }
    }

    /// <summary>Call once the history is durable: peers hold the broker to it.</summary>
    public void Publish(DirectoryHistory own)
    {
        lock (_gate)
            _table = _table.With(self, own);
    }

    /// <summary>Forgets the brokers that were unregistered.</summary>
    public void Retain(Func<BrokerId, bool> isRegistered)
    {
        lock (_gate)
        {
            BrokerId[] gone =
                [.. _table.Brokers.Keys.Union(_conflicts.Keys).Where(id => id != self && !isRegistered(id))];
            _table = _table with { Brokers = _table.Brokers.RemoveRange(gone) };
            Array.ForEach(gone, id => _conflicts.Remove(id));
            Array.ForEach(gone, id => _runsWithLeader.Remove(id));
        }
    }

    // Nothing is adopted from a peer of another history, or this broker would belong to neither.
    private string? Merge(BrokerId peer, HistoryTable theirs)
    {
        foreach ((BrokerId broker, DirectoryHistory seen) in theirs.Brokers.Concat(theirs.Forks))
        {
            if (_forks.GetValueOrDefault(broker)?.RelativeTo(seen) == HistoryOrder.Diverged)
                return Diverged(broker, peer);
            if (_table.Brokers.GetValueOrDefault(broker)?.RelativeTo(seen) == HistoryOrder.Diverged)
            {
                KeepFork(broker, _table.Brokers[broker]);
                return Diverged(broker, peer);
            }
        }

        HistoryTable merged = _table;
        bool isOutdated = false;
        foreach ((BrokerId broker, DirectoryHistory seen) in theirs.Brokers)
        {
            // A new incarnation has no history yet, and abstains anyway.
            HistoryOrder order = _table.Brokers.GetValueOrDefault(broker)?.RelativeTo(seen)
                ?? (broker == self && seen.Incarnation != incarnation ? HistoryOrder.Newer : HistoryOrder.Older);
            if (order == HistoryOrder.Older && broker != peer && MayHaveVotedWithout(broker, seen))
                return Diverged(broker, peer);
            if (order == HistoryOrder.Older && broker == self)
                isOutdated = true;
            else if (order == HistoryOrder.Older)
                merged = merged.With(broker, seen);
        }

        if (isOutdated && ((_isServing && !_isAlone) || _hasSeenLeader))
            return Diverged(self, peer);

        (_table, _isRolledBack) = (merged, isOutdated);
        foreach ((BrokerId broker, DirectoryHistory fork) in theirs.Forks)
        {
            if (!_forks.TryGetValue(broker, out DirectoryHistory? own) || own.RelativeTo(fork) == HistoryOrder.Older)
                KeepFork(broker, fork);
        }

        if (isOutdated)
            rolledBack(peer);
        return null;
    }

    // The broker sent its history in the handshake, so a newer one that lacks its current run is from another copy.
    private bool MayHaveVotedWithout(BrokerId broker, DirectoryHistory newer) =>
        ProcessOf(broker) is { } process && _table.Brokers.GetValueOrDefault(broker) is { } known
        && _runsWithLeader.TryGetValue(broker, out uint voter) && voter == process.Run
        && known.Incarnation == process.Incarnation
        && known.Runs[^1].Id != process.Run && newer.Runs.All(run => run.Id != process.Run);

    private void KeepFork(BrokerId broker, DirectoryHistory history)
    {
        if (_forks.Count < HistoryTable.MaxForks || _forks.ContainsKey(broker))
            _forks = _forks.SetItem(broker, history);
        if (_isServing)
            _table = _table with { Forks = _forks };
    }

    private string Diverged(BrokerId restored, BrokerId peer) =>
        $"Broker {restored} has served from an older copy of its data directory, so brokers {self} and {peer} hold "
        + "different histories and refuse each other. Each may have the only copy of acknowledged records: keep all "
        + "data directories, including those of brokers that look down";

    [LoggerMessage(2341, LogLevel.Error, "{Conflict}")]
    private static partial void LogConflict(ILogger logger, string conflict);
}
