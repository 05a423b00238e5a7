using System.Collections.Immutable;
using Broker.Model;

namespace Broker.Server.Partitions.Remote;

/// <summary>
/// An item of a manifest: an object of records, or a page that lists further entries. A page has the range, times and
/// bytes of all the objects below it.
/// </summary>
internal sealed record RemoteEntry
{
    public required Offset First { get; init; }

    public required Offset Next { get; init; }

    /// <summary>The largest record timestamp, or -1.</summary>
    public long MaxTimestamp { get; init; } = -1;

    /// <summary>Retention counts from this time: the largest timestamp, or the upload if that is unusable.</summary>
    public long RetainedSince { get; init; }

    /// <summary>The size of the frames. In an object, the index follows at this position.</summary>
    public long Bytes { get; init; }

    /// <summary>The stored size of the object or page.</summary>
    public int Length { get; init; }

    /// <summary>The CRC-32C of the object's index, or of the page.</summary>
    public uint Checksum { get; init; }

    /// <summary>0 for an object; a page is one level above its entries.</summary>
    public byte Level { get; init; }

    /// <summary>The lineage or version of the manifest for which the object was uploaded. Part of its key.</summary>
    public ulong Lineage { get; init; }

    /// <inheritdoc cref="Lineage"/>
    public long Version { get; init; }

    /// <summary>Distinguishes the keys of several attempts.</summary>
    public uint Nonce { get; init; }

    public bool IsPage => Level > 0;

    /// <exception cref="EndOfStreamException">The bytes are truncated.</exception>
    public static ImmutableArray<RemoteEntry> ReadAll(BinaryReader from)
    {
        ImmutableArray<RemoteEntry>.Builder entries = ImmutableArray.CreateBuilder<RemoteEntry>();
        for (int left = from.ReadInt32(); left > 0; left--)
        {
            entries.Add(new RemoteEntry
            {
                First = new Offset(from.ReadInt64()),
                Next = new Offset(from.ReadInt64()),
                MaxTimestamp = from.ReadInt64(),
                RetainedSince = from.ReadInt64(),
                Bytes = from.ReadInt64(),
                Length = from.ReadInt32(),
                Checksum = from.ReadUInt32(),
                Level = from.ReadByte(),
                Lineage = from.ReadUInt64(),
                Version = from.ReadInt64(),
                Nonce = from.ReadUInt32(),
            });
        }

        return entries.DrainToImmutable();
    }

    public static void WriteAll(BinaryWriter into, ImmutableArray<RemoteEntry> entries)
    {
        into.Write(entries.Length);
        foreach (RemoteEntry entry in entries)
        {
            into.Write(entry.First.Value);
            into.Write(entry.Next.Value);
            into.Write(entry.MaxTimestamp);
            into.Write(entry.RetainedSince);
            into.Write(entry.Bytes);
            into.Write(entry.Length);
            into.Write(entry.Checksum);
            into.Write(entry.Level);
            into.Write(entry.Lineage);
            into.Write(entry.Version);
            into.Write(entry.Nonce);
        }
    }
}
