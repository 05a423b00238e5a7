using System.Runtime.InteropServices;

namespace Broker.Client.Producing;

/// <summary>
/// Places records as Java clients do: a key by its hash; records without a key stay on one partition until a batch is
/// full and then go on to the next (KIP-480), which makes few large batches instead of many small ones.
/// </summary>
internal sealed class Partitioner(ProducerOptions settings)
{
    private readonly uint _first = (uint)Random.Shared.Next();

    // Bytes without a key, by topic. Guarded by the caller's lock.
    private readonly Dictionary<string, long> _unkeyed = [];

    public int Choose(in OutgoingRecord record, int partitions, int size)
    {
        if (settings.Partitioner is { } custom)
        {
            return custom.Partition(record.Topic, record.Key, partitions);
        }

        // librdkafka treats an empty key as no key.
        bool isCrc = settings.KeyHash == KeyHash.Crc32;
        if (record.Key is { } key && !(isCrc && key.IsEmpty))
        {
            return (int)((isCrc ? Crc32.Hash(key.Span) : Murmur2.Hash(key.Span) & int.MaxValue) % (uint)partitions);
        }

        ref long bytes = ref CollectionsMarshal.GetValueRefOrAddDefault(_unkeyed, record.Topic, out _);
        bytes += Math.Min(size, settings.BatchBytes);
        return (int)((_first + (bytes / settings.BatchBytes)) % partitions);
    }
}
