using Broker.Client;
using Broker.Model;

namespace Broker.Cli.Commands.Records;

/// <summary>Prints partitions without joining a group.</summary>
internal sealed class AssignedRead(
    IBrokerConsumer<byte[], byte[]> consumer, ConsumeRange range, Dictionary<TopicPartition, Offset> ends)
{
    private const long MinWindow = 64;
    private const long MaxWindow = 1 << 20;

    /// <summary>Needed only for the last records of a partition.</summary>
    public Dictionary<TopicPartition, OffsetGaps> Gaps { get; init; } = [];

    public async Task PrintAsync(TopicPartition[] partitions, RecordPrinter printer, CancellationToken token)
    {
        Dictionary<TopicPartition, StartPosition> starts = [];
        foreach (TopicPartition partition in partitions)
        {
            starts[partition] = range.Last is { } last
                ? StartPosition.At(await StartOfLastAsync(partition, last, token))
                : range.Start;
        }

        await consumer.AssignAsync(starts, token);
        long remaining = range.Count;
        var records = range.StopsAtEnd ? consumer.ReadUntilAsync(ends, token) : consumer.ReadAsync(token);
        await foreach (var record in records)
        {
            await printer.PrintAsync(record);
            if (--remaining == 0)
                break;
        }
    }

    /// <summary>Counts backwards in growing windows, since markers, aborts and compaction leave offset gaps.</summary>
    private async Task<Offset> StartOfLastAsync(TopicPartition partition, long count, CancellationToken token)
    {
        Offset logStart = await consumer.ResolveAsync(partition, StartPosition.Earliest, token);
        Offset end = ends[partition];
        long window = Math.Clamp(count, MinWindow, MaxWindow);
        OffsetGaps gaps = Gaps.GetValueOrDefault(partition, OffsetGaps.None);
        while (count > 0 && gaps.Distance(logStart.Value, end.Value) > count)
        {
            Offset start = new(Math.Max(logStart.Value, gaps.Before(end.Value, window)));
            await consumer.AssignAsync(Only(StartPosition.At(start)), token);
            List<Offset> found = await consumer.ReadUntilAsync(Only(end), token).Select(record => record.Offset)
                .Take(window > MaxWindow ? 1 : int.MaxValue).ToListAsync(token);

            // A larger window only probes for a record. It crosses the gaps that a copy or topic restore has kept.
            if (window > MaxWindow && found.Count > 0)
            {
                window = Math.Max(window / 4, MaxWindow);
                continue;
            }

            if (found.Count >= count)
                return found[^(int)count];
            window = found.Count > 0 ? Math.Min(window * 4, MaxWindow) : Math.Min(window, start - logStart) * 2;
            (count, end) = (count - found.Count, start);
        }

        return count == 0 ? end : logStart;

        Dictionary<TopicPartition, T> Only<T>(T value) => new() { [partition] = value };
    }
}
