using System.Buffers;
using System.Collections.Concurrent;
using Broker.Model;

namespace Broker.Tiering.Backups;

/// <summary>
/// Collects the small objects of a broker's part of one point in packs, so that requests grow with the bytes and not
/// with the partitions (docs/design/object-storage.md). An object is stored only once its pack is. Thread-safe.
/// </summary>
internal sealed class Packer(UploadResources resources, long number)
{
    public const int MaxObjectBytes = 64 << 10;

    private const int PackBytes = 1 << 20;

    private readonly Lock _gate = new();
    private readonly ConcurrentDictionary<Guid, int> _stored = new();
    private Pack? _open;

    /// <summary>The packs of a point that also hold bytes which it does not need.</summary>
    /// <param name="upTo">Only those that were written for this point or earlier.</param>
    public static HashSet<Guid> WithGarbage(IEnumerable<PartitionBackup> live, long upTo) =>
    [
        .. from stored in live.SelectMany(partition => partition.Objects)
           where stored.Position is not null && stored.Point <= upTo
           group stored by stored.Id into pack
           where pack.Sum(each => each.Length) < pack.First().PackLength
           select pack.Key,
    ];

    public async Task<BackupObject> AddAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellation)
    {
        BackupObject added;
        Pack? full = null;
        lock (_gate)
        {
            _open ??= new Pack(resources.NewId(), new());
            added = new(number, _open.Id, bytes.Length, Crc32C.Compute(bytes.Span))
            {
                Position = _open.Bytes.WrittenCount,
            };
            _open.Bytes.Write(bytes.Span);
            if (_open.Bytes.WrittenCount >= PackBytes)
                (full, _open) = (_open, null);
        }

        await UploadAsync(full, cancellation);
        return added;
    }

    /// <summary>Call it when no other call is in flight.</summary>
    public Task FlushAsync(CancellationToken cancellation) =>
        UploadAsync(Interlocked.Exchange(ref _open, null), cancellation);

    public bool IsStored(BackupObject added) => added.StoredLength > 0 || _stored.ContainsKey(added.Id);

    /// <summary>Completes an object with the length of its pack.</summary>
    public BackupObject Seal(BackupObject added) =>
        added.StoredLength > 0 ? added
        : _stored.TryGetValue(added.Id, out int length) ? added with { PackLength = length }
        : throw new BackupException($"The upload of {added.Key} has failed.");

    private async Task UploadAsync(Pack? pack, CancellationToken cancellation)
    {
        if (pack is null)
            return;
        await resources.Archive.WriteAsync(number, pack.Id, pack.Bytes.WrittenMemory, cancellation);
        resources.Uploaded(_stored[pack.Id] = pack.Bytes.WrittenCount);
    }

    private sealed record Pack(Guid Id, ArrayBufferWriter<byte> Bytes);
}
