using Broker.Model;
using Broker.Server.Partitions.Remote;

namespace Broker.Tiering.Manifests;

/// <summary>Applies a topic's retention limits to the objects of a partition.</summary>
internal static class RemoteRetention
{
    /// <summary>Finds the leading objects that are too old, or without which the rest still has enough bytes.</summary>
    /// <param name="start">The log start offset.</param>
    /// <param name="olderThan">Unix milliseconds; -1 for no limit.</param>
    /// <param name="maxBytes">What the manifest may hold; null for no limit.</param>
    /// <param name="expired">Gets each new cut, so that a page that cannot be read does not undo the earlier.</param>
    public static async Task FindAsync(
        ManifestPages pages,
        PartitionId id,
        RemoteManifest manifest,
        Offset start,
        long olderThan,
        long? maxBytes,
        Action<Offset> expired,
        CancellationToken cancellation)
    {
        long remaining = manifest.Entries.Sum(entry => entry.Bytes);
        await foreach (RemoteEntry kept in pages.WalkAsync(id, manifest.Entries, IsKept, cancellation))
        {
            if (!kept.IsPage)
                return;
        }

        bool IsKept(RemoteEntry entry)
        {
            if (entry.Next > start && entry.RetainedSince >= olderThan && !(remaining - entry.Bytes >= maxBytes))
                return true;

            remaining -= entry.Bytes;
            expired(entry.Next);
            return false;
        }
    }
}
