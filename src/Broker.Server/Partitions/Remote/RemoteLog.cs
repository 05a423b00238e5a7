using System.Buffers;
using System.Buffers.Binary;
using Broker.Metadata;
using Broker.Model;
using Broker.Storage;

namespace Broker.Server.Partitions.Remote;

/// <summary>
/// One replica's view of its partition's remote part. Only the group's loop changes it, and any thread may read the
/// committed state.
/// </summary>
internal sealed class RemoteLog
{
    /// <summary>Distinct from the first byte of every other checkpoint.</summary>
    private const byte CheckpointVersion = 0x52;

    /// <summary>Little-endian: the version, i64 evicted offset, i32 length of the manifest that follows.</summary>
    private const int HeaderSize = 1 + sizeof(long) + sizeof(int);

    private List<(LogIndex Index, RemoteManifest Manifest)>? _uncommitted;
    private volatile RemoteManifest? _manifest;
    private long _evictedBelow;

    /// <summary>The committed manifest; null if the partition has never been tiered, or has lost it.</summary>
    public RemoteManifest? Manifest => _manifest;

    /// <summary>
    /// Aborted transactions below it are known only to the objects, so local segments must not serve these offsets.
    /// They may still be on disk if the checkpoint came from another replica.
    /// </summary>
    public Offset EvictedBelow
    {
        get => new(Volatile.Read(ref _evictedBelow));
        set => Volatile.Write(ref _evictedBelow, Math.Max(_evictedBelow, value.Value));
    }

    /// <summary>On the leader: how far retention would delete if no share group held it. Any thread sets it.</summary>
    public ExpiredRecords? Expired
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <summary>On the group's loop: the last manifest in the log, committed or not.</summary>
    public RemoteManifest? Latest => _uncommitted is [.., var last] ? last.Manifest : _manifest;

    /// <summary>The first offset that clients can read from either tier.</summary>
    public Offset VisibleStart(Offset deletedBelow, Offset localStart, bool isTiered) => _manifest switch
    {
        // Until the leader has looked for a lost manifest, evicted records must not appear deleted.
        null => isTiered ? Offset.Min(deletedBelow, localStart) : localStart,
        { IsRetired: true } => localStart,
        var manifest => Offset.Min(Offset.Max(deletedBelow, manifest.Start), localStart),
    };

    public void Appended(in LogEntry entry) => (_uncommitted ??= []).Add((entry.Index, Parse(entry.Payload.Span)));

    public void Truncated(LogIndex from)
    {
        while (_uncommitted is [.., var last] && last.Index >= from)
            _uncommitted.RemoveAt(_uncommitted.Count - 1);
    }

    public void Committed(LogIndex commit)
    {
        while (_uncommitted is [var first, ..] && first.Index <= commit)
        {
            _manifest = first.Manifest;
            _uncommitted.RemoveAt(0);
        }
    }

    /// <summary>Writes nothing without a manifest.</summary>
    public void WriteCheckpoint(IBufferWriter<byte> into)
    {
        if (_manifest?.ToBytes() is not { } manifest)
            return;

        Span<byte> header = into.GetSpan(HeaderSize);
        header[0] = CheckpointVersion;
        BinaryPrimitives.WriteInt64LittleEndian(header[1..], _evictedBelow);
        BinaryPrimitives.WriteInt32LittleEndian(header[9..], manifest.Length);
        into.Advance(HeaderSize);
        into.Write(manifest);
    }

    /// <summary>Returns the rest of the checkpoint.</summary>
    public ReadOnlySpan<byte> Restore(ReadOnlySpan<byte> checkpoint)
    {
        if (checkpoint.Length < HeaderSize || checkpoint[0] != CheckpointVersion)
            return checkpoint;

        EvictedBelow = new Offset(BinaryPrimitives.ReadInt64LittleEndian(checkpoint[1..]));
        int length = BinaryPrimitives.ReadInt32LittleEndian(checkpoint[9..]);
        _manifest = Parse(checkpoint.Slice(HeaderSize, length));
        return checkpoint[(HeaderSize + length)..];
    }

    private static RemoteManifest Parse(ReadOnlySpan<byte> bytes) => RemoteManifest.Read(bytes)
        ?? throw new StorageException("A remote manifest has an unsupported format: upgrade this broker.");
}

/// <param name="Terms">The <see cref="Discarding.PartitionRules.Terms"/> by which they have expired.</param>
internal sealed record ExpiredRecords(Offset Below, (TopicSettings, TimeSpan) Terms);
