using System.Collections.Immutable;
using Broker.Model;
using Broker.Storage;

namespace Broker.Server.Partitions.Remote;

/// <summary>
/// What a partition has in remote storage (docs/design/object-storage.md). Each change is a log entry with the whole
/// manifest, which stays small because its older entries move to pages. The frame or checkpoint around it has the
/// checksum.
/// </summary>
internal sealed record RemoteManifest
{
    /// <summary>Grows by one with each change.</summary>
    public long Version { get; init; }

    /// <summary>
    /// Names a history in which no version is used twice. A restored or recovered cluster, and a leader that has lost
    /// the manifest, start a new one.
    /// </summary>
    public ulong Lineage { get; init; }

    /// <summary>The cluster that started this <see cref="Lineage"/>.</summary>
    public ClusterId Cluster { get; init; }

    /// <summary>Entries that end at or below it are garbage. The log start may already be higher.</summary>
    public Offset Start { get; init; }

    /// <summary>The first offset that is not uploaded.</summary>
    public Offset End { get; init; }

    /// <summary>Objects below it are never collected, because a lost manifest may have listed them.</summary>
    public Offset Floor { get; init; }

    /// <summary>The log entry that ends at <see cref="End"/>. Meaningless without entries.</summary>
    public LogIndex LastIndex { get; init; }

    /// <inheritdoc cref="LastIndex"/>
    public Term LastTerm { get; init; }

    /// <summary>Tiering was turned off, and all objects are garbage.</summary>
    public bool IsRetired { get; init; }

    /// <summary>Contiguous and in offset order, up to <see cref="End"/>. Levels never rise along it.</summary>
    public ImmutableArray<RemoteEntry> Entries { get; init; } = [];

    public ImmutableArray<RemoteEpoch> Epochs { get; init; } = [];

    /// <summary>Null if the bytes are truncated or have an unknown format.</summary>
    public static RemoteManifest? Read(ReadOnlySpan<byte> bytes)
    {
        if (ManifestHeader.Read(bytes) is not { } header)
            return null;

        using var from = new BinaryReader(new MemoryStream(bytes[ManifestHeader.Size..].ToArray()));
        try
        {
            Span<byte> cluster = stackalloc byte[16];
            from.BaseStream.ReadExactly(cluster);
            return new RemoteManifest
            {
                Version = header.Version,
                Start = header.Start,
                End = header.End,
                Cluster = new ClusterId(new Guid(cluster)),
                Lineage = from.ReadUInt64(),
                Floor = new Offset(from.ReadInt64()),
                LastIndex = new LogIndex(from.ReadInt64()),
                LastTerm = new Term(from.ReadInt32()),
                IsRetired = from.ReadBoolean(),
                Entries = RemoteEntry.ReadAll(from),
                Epochs = RemoteEpoch.ReadAll(from),
            };
        }
        catch (EndOfStreamException)
        {
            return null;
        }
    }

    public byte[] ToBytes()
    {
        var bytes = new MemoryStream();
        using var into = new BinaryWriter(bytes);
        Span<byte> header = stackalloc byte[ManifestHeader.Size];
        new ManifestHeader(Version, Start, End).Write(header);
        into.Write(header);
        into.Write(Cluster.Value.ToByteArray());
        into.Write(Lineage);
        into.Write(Floor.Value);
        into.Write(LastIndex.Value);
        into.Write(LastTerm.Value);
        into.Write(IsRetired);
        RemoteEntry.WriteAll(into, Entries);
        RemoteEpoch.WriteAll(into, Epochs);
        return bytes.ToArray();
    }

    /// <summary>The bytes in a range of offsets. Assumes that the records within an entry have equal sizes.</summary>
    public long BytesBetween(Offset from, Offset below)
    {
        long total = 0;
        foreach (RemoteEntry entry in Entries)
        {
            long offsets = Offset.Min(below, entry.Next) - Offset.Max(from, entry.First);
            if (offsets > 0)
                total += (long)((Int128)entry.Bytes * offsets / (entry.Next - entry.First));
        }

        return total;
    }

    /// <summary>The epoch of an uploaded offset; -1 if it is older than all that are kept.</summary>
    public Term EpochOf(Offset offset) =>
        Epochs.LastOrDefault(epoch => epoch.First <= offset, new RemoteEpoch(new Term(-1), offset)).Term;

    /// <summary>The result of OffsetForLeaderEpoch; null unless a later epoch has uploaded records.</summary>
    public EpochEnd? EndOfEpoch(Term epoch)
    {
        for (int i = 0; i < Epochs.Length; i++)
        {
            if (Epochs[i].Term > epoch)
                return new EpochEnd(i > 0 ? Epochs[i - 1].Term : epoch, Epochs[i].First);
        }

        return null;
    }
}
