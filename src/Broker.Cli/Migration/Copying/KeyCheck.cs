using System.Buffers;
using Broker.Cli.Migration.Records;
using Broker.Client;
using Broker.Model;

namespace Broker.Cli.Migration.Copying;

/// <summary>
/// Finds a key that lives on in the target, because the source's compaction removed its tombstone before the copy got
/// there. Compaction removes all older records of a key before its tombstone, so the source lacks such a key.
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
                return $"the key at offset {offset} of {partition.Name} was deleted in the source, and compaction "
                    + "removed its tombstone before it was copied; raise delete.retention.ms in the source, delete the "
                    + "topic in the target, and copy it again";
            }
        }

        await topic.PassKeyCheckAsync(gaps);
        return null;
    }

    private static async IAsyncEnumerable<Fingerprint> ReadKeysAsync(
        ClusterLogs logs, TopicPartition partition, long from, long to)
    {
        if (from >= to)
            yield break;
        ArrayBufferWriter<byte> buffer = new();
        await foreach (ConsumedRecord record in logs.Read(partition, from, to).Where(each => each.Key is not null))
            yield return Fingerprint.Of(record, hashesKey: true, buffer);
    }

    /// <summary>The first offset in the target whose key is not deleted there, and absent from the source.</summary>
    private async Task<long?> FindAsync(CopiedPartition partition)
    {
        TopicPartition name = partition.Name;
        using KeyTable keys = new();
        long scanned = await source.ResolveAsync(name, StartPosition.Latest, Isolation.ReadCommitted);
        long start = await source.ResolveAsync(name, StartPosition.Earliest);
        await foreach (Fingerprint record in ReadKeysAsync(source, name, start, scanned))
            keys.Set(new(record.Key, 0, KeyState.Present, KeyState.Absent));

        // A record that the scan has missed was replaced by one before this end, or deleted by retention.
        long end = await source.ResolveAsync(name, StartPosition.Latest, Isolation.ReadCommitted);
        while (partition.Copied < end)
        {
            if (!partition.Topic.IsActive || partition.Obstacle is { IsProblem: true })
                throw new IOException($"{name} is not being copied");
            await Task.Delay(PollInterval, token);
        }

        (end, start) = (partition.Copied, await source.ResolveAsync(name, StartPosition.Earliest));
        long orphans = 0;
        await foreach (Fingerprint record in ReadKeysAsync(target, name, start, end))
        {
            KeyEntry entry = keys.Get(record.Key);
            bool isOrphan = entry.InSource == KeyState.Absent && !record.IsTombstone && record.Offset < scanned;
            if (isOrphan == (entry.InTarget == KeyState.Present))
                continue;
            orphans += isOrphan ? 1 : -1;
            keys.Set(entry with { InTarget = isOrphan ? KeyState.Present : KeyState.Deleted });
        }

        return orphans == 0 ? null : await ReadKeysAsync(target, name, start, end)
            .Where(each => keys.Get(each.Key).InTarget == KeyState.Present)
            .Select(each => (long?)each.Offset).FirstOrDefaultAsync(token);
    }
}
