using Broker.Model;

namespace Broker.Storage.Inspection;

/// <summary>
/// Compares the replicas of one partition entry by entry. In a range that either has compacted, they may have kept
/// different entries and records, so only the terms and the last record of each key must agree.
/// </summary>
internal sealed class ReplicaComparer : IDisposable
{
    private const int MostMismatches = 20;

    private readonly IReadOnlyList<ReplicaDirectory> _replicas;
    private readonly LogWalk[] _walks;
    private readonly bool[] _isThere;
    private readonly long[] _entries;
    private readonly HashSet<(int, int)> _diverged = [];
    private readonly List<string> _mismatches = [];
    private readonly LogIndex _commit;

    /// <summary>One view per replica. Empty if no replica was compacted, or the caller does not compare keys.</summary>
    private readonly IKeyedView[] _views;
    private LogIndex _from;
    private LogIndex _to;
    private LogIndex _agreed;

    public ReplicaComparer(
        IFileSystem files, IReadOnlyList<ReplicaDirectory> replicas, Func<IKeyedView>? newView)
    {
        _replicas = replicas;
        _walks = [.. replicas.Select(replica => new LogWalk(files, replica))];
        _isThere = new bool[_walks.Length];
        _entries = new long[_walks.Length];
        _commit = new LogIndex(replicas.Max(replica => replica.Known.Commit.Value));
        bool isCompacted = Array.Exists(_walks, static walk => walk.CleanedIndex > LogIndex.Zero);
        _views = newView is not null && isCompacted ? [.. replicas.Select(_ => newView())] : [];
    }

    public void Run()
    {
        for (int i = 0; i < _walks.Length; i++)
            Step(i);
        LogIndex first = new(_walks.Max(static walk => walk.FirstIndex.Value));

        // Each replica removes deleted records from its first segment in its own time.
        var start = new Offset(_replicas.Max(replica => replica.Known.LogStartOffset.Value));
        bool areAllThere = true;
        while (_isThere.Contains(true))
        {
            // Entries that only some replicas have, at either end of the log, are left out of the key comparison.
            areAllThere = areAllThere && !_isThere.Contains(false);
            LogIndex index = new(long.MaxValue);
            for (int i = 0; i < _walks.Length; i++)
            {
                if (_isThere[i])
                    index = LogIndex.Min(index, _walks[i].Entry.Index);
            }

            CompareAt(index);
            bool counts = areAllThere && index >= first && _diverged.Count == 0;
            for (int i = 0; i < _walks.Length; i++)
            {
                if (!Has(i, index))
                    continue;
                if (counts && _views.Length > 0 && _walks[i].Entry is { Kind: EntryKind.Data } entry
                    && entry.NextOffset > start)
                {
                    _views[i].Take(entry);
                }

                Step(i);
            }
        }

        CompareViews();
    }

    public IEnumerable<ReplicaReport> Reports()
    {
        for (int i = 0; i < _walks.Length; i++)
        {
            yield return new ReplicaReport
            {
                Directory = _replicas[i].Path,
                Partition = _replicas[i].Partition,
                Segments = _walks[i].Segments,
                Bytes = _walks[i].Bytes,
                Entries = _entries[i],
                FirstIndex = _walks[i].FirstIndex.Value,
                LastIndex = _walks[i].LastIndex.Value,
                LastTerm = _walks[i].LastTerm.Value,
                NextOffset = _walks[i].NextOffset.Value,
                Mark = _replicas[i].Known.Mark.Value,
                Commit = _replicas[i].Known.Commit.Value,
                Problems = _walks[i].Problems,
            };
        }
    }

    public PartitionComparison Comparison(string partition) => new()
    {
        Partition = partition,
        Directories = [.. _replicas.Select(replica => replica.Path)],
        ComparedFrom = _from.Value,
        ComparedTo = _to.Value,
        AgreedTo = _agreed.Value,
        Commit = _commit.Value,
        Mismatches = _mismatches,
    };

    public void Dispose()
    {
        foreach (LogWalk walk in _walks)
            walk.Dispose();
    }

    private bool Has(int i, LogIndex index) => _isThere[i] && _walks[i].Entry.Index == index;

    private void Step(int i)
    {
        _isThere[i] = _walks[i].TryStep();
        if (_isThere[i])
            _entries[i]++;
    }

    private void CompareAt(LogIndex index)
    {
        for (int left = 0; left < _walks.Length; left++)
        {
            for (int right = left + 1; right < _walks.Length; right++)
            {
                if (!Has(left, index) || !Has(right, index))
                    continue;
                if (_from == LogIndex.Zero)
                    _from = index;
                _to = index;
                ComparePair(index, left, right);
            }
        }

        if (_diverged.Count == 0)
            _agreed = index;
    }

    private void ComparePair(LogIndex index, int left, int right)
    {
        LogEntry one = _walks[left].Entry, other = _walks[right].Entry;
        bool isCompacted = index <= LogIndex.Max(_walks[left].CleanedIndex, _walks[right].CleanedIndex);
        bool wasSame = !_diverged.Contains((left, right));
        if (one.Term != other.Term)
        {
            _diverged.Add((left, right));
            if (index <= _commit && wasSame)
                Add(left, right, $"entry {index} is committed, but has terms {one.Term} and {other.Term}");
        }
        else if (!wasSame)
        {
            Add(left, right, $"entry {index} has term {one.Term} on both replicas, but earlier entries differ");
        }
        else if (!isCompacted && !one.Frame.Span.SequenceEqual(other.Frame.Span))
        {
            _diverged.Add((left, right));
            Add(left, right, $"entry {index} of term {one.Term} differs between the replicas");
        }
    }

    private void CompareViews()
    {
        for (int i = 1; i < _views.Length; i++)
        {
            if (_views[0].DifferenceFrom(_views[i]) is { } difference)
                Add(0, i, difference);
        }
    }

    private void Add(int left, int right, string what)
    {
        if (_mismatches.Count < MostMismatches)
            _mismatches.Add($"{what} ({_replicas[left].Path}, {_replicas[right].Path})");
    }
}
