using System.Buffers;
using Broker.Client;
using Broker.Model;
using Broker.Workflows.Migration.Records;

namespace Broker.Workflows.Migration.Copying;

/// <summary>
/// Finds a key that lives on in the target, because the source's compaction removed its tombstone before the copy got
/// there. Compaction removes all older records of a key before its tombstone, so the source lacks such a key.
/// It also finds a truncation of the source that compaction has hidden from the <see cref="TailCheck"/>.
/// </summary>
internal sealed class KeyCheck(ClusterLogs source, ClusterLogs target, CancellationToken token)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>Returns the problem, if there is one.</summary>
    public async Task<string?> RunAsync(CopiedTopic topic)
    {
        long gaps = topic.Gaps;
        foreach (CopiedPartition partition in topic.Partitions)
        {
            // Compaction can overtake both the scan and the copy, but a missed tombstone stays missed.
            if (await FindAsync(partition) is { } first && await FindAsync(partition) is { } offset && offset <= first)
            {
                return $"the record at offset {offset} of {partition.Name} differs from the source, which has removed "
                    + "a tombstone before it was copied (see its delete.retention.ms), or was truncated; delete the "
                    + "topic in the target, and copy it again";
            }
        }

        await topic.PassKeyCheckAsync(gaps);
        return null;
    }

    private static async IAsyncEnumerable<Fingerprint> ReadAsync(
        ClusterLogs logs, TopicPartition partition, long from, long to)
    {
        if (from >= to)
            yield break;
        ArrayBufferWriter<byte> buffer = new();
        await foreach (ConsumedRecord record in logs.Read(partition, from, to))
            yield return Fingerprint.Of(record, hashesKey: true, buffer);
    }

    private static async ValueTask<Fingerprint?> SeekAsync(IAsyncEnumerator<Fingerprint> records, long offset)
    {
        while (await records.MoveNextAsync())
        {
            if (records.Current.Offset >= offset)
                return records.Current;
        }

        return null;
    }

    private async Task<long> ReadStartAsync(TopicPartition partition) => Math.Max(
        await source.ResolveAsync(partition, StartPosition.Earliest),
        await target.ResolveAsync(partition, StartPosition.Earliest));

    /// <summary>An offset at which the target has a record that the source's compaction does not explain.</summary>
    private async Task<long?> FindAsync(CopiedPartition partition)
    {
        TopicPartition name = partition.Name;
        using KeyTable keys = new();
        long copied = partition.Copied;
        long scanned = await source.ResolveAsync(name, StartPosition.Latest, Isolation.ReadCommitted);
        long start = await ReadStartAsync(name);
        await using (IAsyncEnumerator<Fingerprint> copies = ReadAsync(target, name, start, copied).GetAsyncEnumerator())
        {
            await foreach (Fingerprint record in ReadAsync(source, name, start, scanned))
            {
                if (record.Offset < copied && await SeekAsync(copies, record.Offset) != record)
                    return record.Offset;

                // The entry holds the offset of the key's last record.
                keys.Set(new(record.Key, record.Offset, KeyState.Present, KeyState.Absent));
            }
        }

        // A record that the scan has missed was replaced by one before this end, or deleted by retention.
        long end = await source.ResolveAsync(name, StartPosition.Latest, Isolation.ReadCommitted);
        while (partition.Copied < end)
        {
            if (!partition.Topic.IsActive || partition.Obstacle is { IsProblem: true })
                throw new IOException($"{name} is not being copied");
            await Task.Delay(PollInterval, partition.Topic.Clock, token);
        }

        (end, start) = (partition.Copied, await ReadStartAsync(name));
        long orphans = 0;
        await foreach (Fingerprint record in ReadAsync(target, name, start, end))
        {
            KeyEntry entry = keys.Get(record.Key);
            bool isOrphan = record.Offset < scanned && !record.IsKeyless
                && (entry.InSource == KeyState.Absent ? !record.IsTombstone : record.Offset > entry.Surplus);
            if (isOrphan == (entry.InTarget == KeyState.Present))
                continue;
            orphans += isOrphan ? 1 : -1;
            keys.Set(entry with { InTarget = isOrphan ? KeyState.Present : KeyState.Deleted });
        }

        return orphans == 0 ? null : await ReadAsync(target, name, start, end)
            .Where(each => keys.Get(each.Key).InTarget == KeyState.Present)
            .Select(each => (long?)each.Offset).FirstOrDefaultAsync(token);
    }
}
