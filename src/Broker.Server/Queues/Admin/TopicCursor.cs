using System.Globalization;

namespace Broker.Server.Queues.Admin;

/// <summary>The position of a redrive in a dead-letter topic.</summary>
/// <param name="Run">Identifies the redrive in the offsets that it commits.</param>
/// <param name="Topic">The id of the dead-letter topic.</param>
/// <param name="Ends">Fixed at the start, so records that fail again are left for the next redrive.</param>
internal sealed record TopicCursor(Guid Run, Guid Topic, long[] Positions, long[] Ends, long Redriven, long Skipped)
    : RedriveCursor(Redriven, Skipped)
{
    /// <summary>
    /// Every record from the result up to the committed offset was copied, or finished by a receiver. That range is
    /// empty after an operator's reset.
    /// </summary>
    public static long CopiedFrom((long Offset, string? Metadata) committed) =>
        committed.Metadata?.Split(' ') is [_, _, _, var text, ..]
        && long.TryParse(text, CultureInfo.InvariantCulture, out long from) ? from : committed.Offset;

    /// <summary>The first partition that has records left; -1 if none has.</summary>
    public int NextPartition() =>
        Enumerable.Range(0, Ends.Length).FirstOrDefault(index => Positions[index] < Ends[index], -1);

    /// <summary>The totals are committed with each offset, so a step whose response was lost still counts.</summary>
    /// <param name="copiedFrom">See <see cref="CopiedFrom"/>.</param>
    public string ToMetadata(long copiedFrom) =>
        string.Create(CultureInfo.InvariantCulture, $"{Run:N} {Redriven} {Skipped} {copiedFrom}");

    /// <summary>Moves past what this or another redrive has committed in a partition.</summary>
    public TopicCursor After(int partition, long offset, string? metadata)
    {
        TopicCursor moved = At(partition, offset);
        return metadata?.Split(' ') is [var run, var first, var second, ..] && run == $"{Run:N}"
            && long.TryParse(first, CultureInfo.InvariantCulture, out long redriven)
            && long.TryParse(second, CultureInfo.InvariantCulture, out long skipped)
            ? moved with { Redriven = Math.Max(Redriven, redriven), Skipped = Math.Max(Skipped, skipped) }
            : moved;
    }

    /// <summary>Never moves back.</summary>
    public TopicCursor At(int partition, long offset) =>
        this with { Positions = [.. Positions.Select((at, index) => index == partition ? Math.Max(at, offset) : at)] };
}
