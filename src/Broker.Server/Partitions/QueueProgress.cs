using Broker.Model;

namespace Broker.Server.Partitions;

/// <summary>The committed progress of a queue's own share group in one partition.</summary>
/// <param name="Start">The first unfinished offset.</param>
/// <param name="FinishedEnd">No offset from here on is finished.</param>
/// <param name="Finished">The number of finished offsets between the two.</param>
internal sealed record QueueProgress(Offset Start, Offset FinishedEnd, long Finished)
{
    private const long MinExemptBytes = 1L << 30;
    private const double MaxExemptLimits = 7;

    public static QueueProgress None { get; } = new(Offset.Zero, Offset.Zero, 0);

    /// <summary>The part of <see cref="Finished"/> that is in offset gaps, and so has no size.</summary>
    private long Skipped { get; init; }

    /// <summary>The offsets from <see cref="Start"/> to <see cref="FinishedEnd"/>, without gaps.</summary>
    private long Span { get; init; } = FinishedEnd - Start;

    /// <summary>Counts the gaps as finished, which the leader does as soon as the group has state.</summary>
    public QueueProgress With(OffsetGaps gaps, Offset end) => gaps.End <= Start.Value ? this : this with
    {
        Finished = Finished + gaps.CountIn(FinishedEnd.Value, end.Value),
        Skipped = gaps.CountIn(Start.Value, end.Value),
        Span = gaps.Distance(Start.Value, FinishedEnd.Value),
    };

    /// <summary>
    /// Estimates the size of the finished jobs from their number. They stay on disk behind an unfinished one, so only a
    /// bounded amount is exempt from the size limit.
    /// </summary>
    /// <param name="bytes">The size of the log from <see cref="Start"/> to <see cref="FinishedEnd"/>.</param>
    public long ExemptBytes(long bytes, long limit) => (long)Math.Min(
        (double)bytes * Math.Max(0, Finished - Skipped) / Math.Max(1, Span),
        Math.Max(MinExemptBytes, MaxExemptLimits * limit));
}
