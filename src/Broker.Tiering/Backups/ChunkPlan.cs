using Broker.Model;

namespace Broker.Tiering.Backups;

/// <summary>Chooses the uploaded chunks that a new backup of a partition keeps. Pure.</summary>
internal static class ChunkPlan
{
    /// <summary>The size of an object, unless a single entry is larger.</summary>
    public const int ChunkBytes = 4 << 20;

    private const int ShortestMerge = 4;

    /// <summary>
    /// Returns the chunks that hold entries of this log from <paramref name="first"/> to <paramref name="last"/>. A
    /// trailing run of small chunks is left out, so that it is uploaded again as one. Runs grow geometrically, which
    /// bounds both the number of chunks and the repeated uploads by a logarithm.
    /// </summary>
    /// <param name="uploaded">Ascending, and may have gaps.</param>
    public static List<LogChunk> Keep(
        IEnumerable<LogChunk> uploaded, LogIndex first, LogIndex last, Func<LogIndex, Term?> termOf,
        int chunkBytes = ChunkBytes)
    {
        // By Raft's log matching, an equal last entry proves the whole chunk within one cluster.
        List<LogChunk> kept =
            [.. uploaded.Where(each => each.Last >= first && each.Last <= last && termOf(each.Last) == each.LastTerm)];
        int run = 0;
        long bytes = 0;
        while (run < kept.Count && kept[^(run + 1)].Object.Length is var size
            && (run == 0 || size <= 2 * bytes) && bytes + size <= chunkBytes)
        {
            (run, bytes) = (run + 1, bytes + size);
        }

        if (run >= ShortestMerge)
            kept.RemoveRange(kept.Count - run, run);
        return kept;
    }

    /// <summary>The ranges from <paramref name="first"/> to <paramref name="last"/> that no chunk holds.</summary>
    public static IEnumerable<(LogIndex First, LogIndex Last)> Gaps(
        IEnumerable<LogChunk> chunks, LogIndex first, LogIndex last)
    {
        foreach (LogChunk chunk in chunks)
        {
            if (first < chunk.First)
                yield return (first, chunk.First - 1);
            first = chunk.Last + 1;
        }

        if (first <= last)
            yield return (first, last);
    }
}
