using System.Collections.Immutable;
using Broker.Model;
using Broker.Tiering.Backups;

namespace Broker.Tiering.Verifying;

internal enum LossScope : byte
{
    /// <summary>The object may just have expired with its point.</summary>
    Unknown,
    LatestPoint,
    OlderPoints,
}

/// <param name="Point">A point that needs the object.</param>
internal sealed record LostObject(NeededObject Object, long Point, LossScope Scope);

/// <summary>The progress and the findings of the scrub. They are stored, so that a failover keeps them.</summary>
internal sealed record ScrubState(ClusterId Cluster)
{
    public const string Key = "backup/verification";

    /// <summary>Separately for tiered objects and the backup's own. Another pass finds the rest.</summary>
    public const int MaxLost = 1000;

    /// <summary>As the <see cref="Point"/>: whichever is the latest.</summary>
    public const long Latest = long.MaxValue;

    /// <summary>When the last pass ended. The Unix epoch if none has, or it could not record all losses.</summary>
    public DateTimeOffset Completed { get; init; } = DateTimeOffset.UnixEpoch;

    /// <summary>The point that the pass has reached, going back in time; 0 between passes.</summary>
    public long Point { get; init; }

    /// <summary>The last partition of that point that was checked.</summary>
    public PartitionId? Checked { get; init; }

    /// <summary>The last object that was checked in the partition after it.</summary>
    public NeededObject? Reached { get; init; }

    /// <summary>By the store's clock: objects that were overwritten before this time have been checked.</summary>
    public DateTimeOffset Listed { get; init; } = DateTimeOffset.UnixEpoch;

    /// <summary>A finding was dropped during this pass.</summary>
    public bool HasOverflowed { get; init; }

    /// <summary>By name.</summary>
    public ImmutableSortedDictionary<string, LostObject> Lost { get; init; } =
        ImmutableSortedDictionary.Create<string, LostObject>(StringComparer.Ordinal);

    public ImmutableSortedSet<long> CorruptPoints { get; init; } = [];

    /// <summary>Null if it is missing or corrupt.</summary>
    public static async Task<ScrubState?> FindAsync(BackupArchive archive, CancellationToken cancellation)
    {
        using BinaryReader? reader = await archive.FindSealedAsync(Key, cancellation);
        return reader is null ? null : new ScrubState(new ClusterId(reader.ReadGuid()))
        {
            Completed = reader.ReadTime(),
            Point = reader.ReadInt64(),
            Checked = reader.ReadBoolean() ? reader.ReadPartitionId() : null,
            HasOverflowed = reader.ReadBoolean(),
            Lost = reader
                .ReadList(() =>
                    new LostObject(NeededObject.Read(reader), reader.ReadInt64(), (LossScope)reader.ReadByte()))
                .ToImmutableSortedDictionary(each => each.Object.Name, each => each, StringComparer.Ordinal),
            CorruptPoints = [.. reader.ReadList(reader.ReadInt64)],
            Reached = reader.BaseStream.ReadByte() > 0 ? NeededObject.Read(reader) : null,
            Listed = reader.BaseStream.Position < reader.BaseStream.Length ? reader.ReadTime() : default,
        };
    }

    public byte[] Encode() => BinaryFields.Seal(writer =>
    {
        writer.WriteGuid(Cluster.Value);
        writer.WriteTime(Completed);
        writer.Write(Point);
        writer.Write(Checked is not null);
        if (Checked is { } id)
            writer.WritePartitionId(id);
        writer.Write(HasOverflowed);
        writer.WriteList(Lost.Values, each =>
        {
            each.Object.Write(writer);
            writer.Write(each.Point);
            writer.Write((byte)each.Scope);
        });
        writer.WriteList(CorruptPoints, writer.Write);
        writer.Write(Reached is not null);
        Reached?.Write(writer);
        writer.WriteTime(Listed);
    });

    public LostObject[] LostIn(LossScope scope) => [.. Lost.Values.Where(each => each.Scope == scope)];

    public ScrubState With(NeededObject lost, long point)
    {
        if (Lost.TryGetValue(lost.Name, out LostObject? known)
            && (known.Scope != LossScope.OlderPoints || known.Point >= point))
        {
            return this;
        }

        var all = Lost.SetItem(lost.Name, new LostObject(lost, point, LossScope.Unknown));
        LostObject[] alike = [.. all.Values.Where(each => (each.Object.Entry is null) == (lost.Entry is null))];
        if (alike.Length <= MaxLost)
            return this with { Lost = all };

        // What only older points need cannot be repaired, so it gives way.
        return Array.Find(alike, each => each.Scope == LossScope.OlderPoints) is { } older
            ? this with { Lost = all.Remove(older.Object.Name) }
            : this with { HasOverflowed = true };
    }
}
