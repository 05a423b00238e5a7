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

    /// <summary>
    /// Estimates the size of the finished jobs from their number. They stay on disk behind an unfinished one, so only a
    /// bounded amount is exempt from the size limit.
    /// </summary>
    /// <param name="bytes">The size of the log from <see cref="Start"/> to <see cref="FinishedEnd"/>.</param>
    public long ExemptBytes(long bytes, long limit) => (long)Math.Min(
        (double)bytes * Finished / (FinishedEnd.Value - Start.Value),
        Math.Max(MinExemptBytes, MaxExemptLimits * limit));
}
