using Broker.Metadata;
using Broker.Server.Partitions.Remote;

namespace Broker.Tiering.Manifests;

/// <summary>Chooses small objects to merge.</summary>
internal static class MergePolicy
{
    private const int MinObjects = 8;

    /// <summary>An object expires as a whole, so it may span only a fraction of the retention limits.</summary>
    private const int RetentionShare = 8;

    /// <summary>Consecutive objects that are worth merging, or null.</summary>
    public static RemoteEntry[]? Find(RemoteManifest manifest, TopicSettings settings, int objectBytes)
    {
        long maxBytes = Math.Min(objectBytes, ShareOf(settings.RetentionBytes));
        for (int first = 0; first + MinObjects <= manifest.Entries.Length; first++)
        {
            RemoteEntry oldest = manifest.Entries[first];
            long bytes = 0;

            // Objects of another lineage would not be collected after the merge.
            RemoteEntry[] run =
            [
                .. manifest.Entries.Skip(first).TakeWhile(entry => !entry.IsPage && entry.Lineage == manifest.Lineage
                    && entry.RetainedSince - oldest.RetainedSince <= ShareOf(settings.RetentionMs)
                    && (bytes += entry.Bytes) <= maxBytes),
            ];

            // An object is rewritten only if it at least doubles, which bounds how often a byte is uploaded.
            if (run.Length >= MinObjects && 2 * oldest.Bytes <= run.Sum(entry => entry.Bytes))
                return run;
        }

        return null;
    }

    private static long ShareOf(long limit) => limit < 0 ? long.MaxValue : limit / RetentionShare;
}
