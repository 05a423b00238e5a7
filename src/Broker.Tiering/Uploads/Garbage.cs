using System.Collections.Immutable;
using Broker.Model;
using Broker.Server.Partitions.Remote;

namespace Broker.Tiering.Uploads;

/// <summary>
/// What one sweep found unused. It only establishes since when: a later sweep deletes an object if it is listed here
/// and is still unused.
/// </summary>
/// <param name="Ids">Sorted. Deleted topics, or the objects that end after <see cref="Start"/>.</param>
internal sealed record Garbage(ImmutableArray<long> Ids)
{
    /// <summary>A later sweep finds the rest.</summary>
    public const int MaxIds = 1 << 16;

    /// <summary>Of the manifest that the sweep used.</summary>
    public ulong Lineage { get; init; }

    /// <inheritdoc cref="Lineage"/>
    public long Version { get; init; }

    /// <inheritdoc cref="Lineage"/>
    public Offset Start { get; init; }

    public static long IdOf(RemoteEntry entry) => (entry.Version << 32) ^ entry.Nonce;

    public static long IdOf(TopicId topic) => BitConverter.ToInt64(topic.Value.ToByteArray(), 8);

    public bool Contains(TopicId topic) => Ids.BinarySearch(IdOf(topic)) >= 0;

    public bool Contains(RemoteEntry entry) => Ids.BinarySearch(IdOf(entry)) >= 0
        || (entry.Next <= Start && (entry.Lineage != Lineage || entry.Version <= Version));

    /// <summary>False if the manifest belongs to another history, as after putting back old data directories.</summary>
    public bool Precedes(RemoteManifest manifest) => Lineage == manifest.Lineage && Version <= manifest.Version;
}
