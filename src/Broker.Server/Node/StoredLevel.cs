using Broker.Metadata;
using Broker.Server.Controller.Copies;
using Broker.Storage;

namespace Broker.Server.Node;

/// <summary>Reads the feature level of a data directory, without locking or writing it.</summary>
internal static class StoredLevel
{
    /// <summary>Null if the directory has no metadata, like that of an observer below level 12.</summary>
    /// <param name="copy">The image in the directory's <see cref="ImageCopyFile"/>, if there is one.</param>
    public static int? Of(string root, ClusterImage? copy, BrokerEnvironment environment)
    {
        // A voter's log can be ahead of its copy, but takes longer to read.
        int level = copy?.Level ?? 0;
        if (level < FeatureLevel.Floor && environment.MetadataStore is { } store)
            level = Math.Max(level, store.ReadLevel(DataDirectory.MetadataPathIn(root)));
        return level > 0 ? level : null;
    }

    /// <summary>Announces that the next start raises the level; null if it does not, or if that is unknown.</summary>
    public static string? DescribeRaise(string root, BrokerEnvironment environment)
    {
        try
        {
            ClusterImage? copy = new ImageCopyFile(environment.Files, root).Read()?.Image;
            return Of(Path.GetFullPath(root), copy, environment) is int level and < FeatureLevel.Floor
                ? $"data.dir: the cluster is at feature level {level}, but a rolling upgrade needs level "
                    + $"{FeatureLevel.Floor}. {FeatureFloor.Remedy}."
                : null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or MetadataRecordException)
        {
            return $"data.dir: the feature level cannot be read: {e.Message}";
        }
    }
}
