using Broker.Model;
using Broker.Server.Partitions.Remote;
using Broker.Tiering.Objects;
using Broker.Tiering.Stores;

namespace Broker.Tiering.Manifests;

/// <summary>
/// A recovery can go back to a manifest whose objects the lost cluster has since replaced and deleted. Their records
/// are then in later objects of the same lineage.
/// </summary>
internal static class ManifestRepair
{
    /// <summary>The missing objects that can be rebuilt, each with the objects that hold its records.</summary>
    public static async Task<List<(RemoteEntry Missing, List<RemoteEntry> Sources)>> FindAsync(
        IObjectStore store, PartitionId id, RemoteManifest manifest, CancellationToken cancellation)
    {
        // Objects in pages are never replaced.
        List<RemoteEntry> missing = [.. manifest.Entries.Where(entry => !entry.IsPage)];
        if (missing.Count == 0)
            return [];

        Offset first = missing[0].First;
        List<RemoteEntry> candidates = [];
        await foreach (IReadOnlyList<ObjectInfo> listed in store.ListPagesAsync(RemoteKeys.PrefixOf(id), cancellation))
        {
            foreach (ObjectInfo info in listed)
            {
                if (RemoteKeys.Parse(info.Key) is not { IsPage: false } found || found.Next <= first
                    || found.First >= manifest.End)
                {
                    continue;
                }

                missing.RemoveAll(entry => RemoteKeys.Of(id, entry) == info.Key);
                if (found.Lineage == manifest.Lineage && info.Size <= int.MaxValue)
                    candidates.Add(found with { Length = (int)info.Size });
            }
        }

        List<(RemoteEntry Missing, List<RemoteEntry> Sources)> repairs = [];
        foreach (RemoteEntry entry in missing)
        {
            if (SourcesOf(entry, candidates) is { } sources)
                repairs.Add((entry, sources));
        }

        return repairs;
    }

    private static List<RemoteEntry>? SourcesOf(RemoteEntry missing, List<RemoteEntry> candidates)
    {
        List<RemoteEntry> sources = [];
        for (Offset at = missing.First; at < missing.Next; at = sources[^1].Next)
        {
            if (candidates.Where(each => each.Version >= missing.Version && each.First <= at && at < each.Next)
                .MaxBy(each => each.Version) is not { } source)
            {
                return null;
            }

            sources.Add(source);
        }

        return sources;
    }
}
