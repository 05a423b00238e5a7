using Broker.Model;
using Broker.Protocol.Records;
using Broker.Storage;

namespace Broker.Server.Partitions.Transactions;

/// <summary>
/// Finds the markers of decided transactions in a partition's log. Compaction keeps every abort marker, so a
/// transaction without a marker was committed. Thread-safe.
/// </summary>
internal sealed class TransactionEnds(Partition partition)
{
    /// <summary>How much a fetch searches before it frees the disk-read thread.</summary>
    public const int FetchStepBytes = 16 << 20;

    private const int MinReadBytes = 4 << 10;
    private const int MaxReadBytes = 1 << 20;
    private const int MaxRemembered = 256;
    private const int MaxPaused = 4096;

    /// <summary>Recent searches, so that a long transaction is not searched again for every read.</summary>
    private readonly List<Search> _remembered = [];

    /// <summary>Each producer's first marker from an offset on. Blocks on the disk.</summary>
    /// <returns>Null if that part of the log was deleted meanwhile, or is corrupt.</returns>
    public Dictionary<ProducerId, End>? Find(IEnumerable<ProducerId> producers, Offset from) =>
        Find(producers, from, long.MaxValue, out _);

    /// <summary>The same, but pauses after about <paramref name="maxBytes"/>. The next call resumes there.</summary>
    /// <param name="isPaused">Whether that is why the result is null.</param>
    public Dictionary<ProducerId, End>? Find(
        IEnumerable<ProducerId> producers, Offset from, long maxBytes, out bool isPaused)
    {
        isPaused = false;
        Dictionary<ProducerId, Search> searches = Recall(producers, from);
        using var slices = new LogSlices();
        (Offset limit, int bytes, long total) = (partition.HighWatermark, MinReadBytes, 0);
        while (FirstUnsearched(searches.Values, limit) is var next && next < limit)
        {
            isPaused = total >= maxBytes;
            if (isPaused)
                break;
            if (partition.Replica.ReadBatches(next, limit, bytes, atLeastOne: true, memoryOnly: false, slices)
                != ReadOutcome.Ok || slices.NextOffset <= next)
            {
                return null;
            }

            Advance(searches, slices);
            (total, bytes) = (total + slices.Bytes, Math.Min(2 * bytes, MaxReadBytes));
        }

        if (total > 0)
            Remember(searches, from, isPaused);
        return isPaused
            ? null
            : searches.Values.Where(each => each.IsAbort is not null)
                .ToDictionary(each => each.Producer, each => new End(each.Reached, each.IsAbort == true));
    }

    private static Offset FirstUnsearched(IEnumerable<Search> searches, Offset limit) =>
        searches.Where(each => each.IsAbort is null).Select(each => each.Reached).Append(limit).Min();

    private static void Advance(Dictionary<ProducerId, Search> searches, LogSlices read)
    {
        foreach (ReadOnlyMemory<byte> batch in read.Pieces.SelectMany(AbortScan.BatchesIn))
        {
            RecordBatchHeader header = RecordBatchHeader.Read(batch.Span);
            if (header.Attributes.IsControl && TransactionMarker.Read(batch) is { } marker
                && searches.TryGetValue(header.ProducerId, out Search search) && search.IsAbort is null)
            {
                searches[header.ProducerId] = search with { Reached = header.BaseOffset, IsAbort = !marker.IsCommit };
            }
        }

        foreach (Search search in searches.Values.Where(each => each.IsAbort is null).ToList())
            searches[search.Producer] = search with { Reached = Offset.Max(search.Reached, read.NextOffset) };
    }

    private Dictionary<ProducerId, Search> Recall(IEnumerable<ProducerId> producers, Offset from)
    {
        Dictionary<ProducerId, Search> searches = producers.ToDictionary(id => id, id => new Search(id, from, from));
        lock (_remembered)
        {
            foreach (Search known in _remembered)
            {
                if (known.Covers(from) && searches.TryGetValue(known.Producer, out Search best)
                    && best.IsAbort is null && known.Reached >= best.Reached)
                {
                    searches[known.Producer] = known;
                }
            }
        }

        return searches;
    }

    /// <summary>Paused searches are dropped last: a fetch that kept losing its position would never finish.</summary>
    private void Remember(Dictionary<ProducerId, Search> searches, Offset from, bool isPaused)
    {
        lock (_remembered)
        {
            _remembered.RemoveAll(each => each.Covers(from) && searches.ContainsKey(each.Producer));
            if (_remembered.Count >= MaxRemembered)
                _remembered.RemoveAll(each => !each.IsPaused);
            if (_remembered.Count >= MaxPaused)
                _remembered.Clear();
            _remembered.AddRange(searches.Values.Select(each => each with { IsPaused = isPaused }));
        }
    }

    /// <param name="At">The offset of the marker.</param>
    public readonly record struct End(Offset At, bool IsAbort);

    /// <summary>The producer has no marker from <paramref name="From"/> to below <paramref name="Reached"/>.</summary>
    private readonly record struct Search(ProducerId Producer, Offset From, Offset Reached)
    {
        /// <summary>The type of the marker at <see cref="Reached"/>; null until one is found.</summary>
        public bool? IsAbort { get; init; }

        public bool IsPaused { get; init; }

        public bool Covers(Offset offset) => From <= offset && offset <= Reached;
    }
}
