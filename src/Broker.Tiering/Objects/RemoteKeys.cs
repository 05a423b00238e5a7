using System.Globalization;
using Broker.Model;
using Broker.Server.Partitions.Remote;

namespace Broker.Tiering.Objects;

/// <summary>
/// The keys of tiered topics. A partition's keys sort by their first offset, and none is ever written twice with
/// different bytes.
/// </summary>
internal static class RemoteKeys
{
    /// <summary>Holds a marker for each topic that has uploaded, so that cleanup need not list all objects.</summary>
    public const string Markers = "tiered/";

    /// <summary>The deleted topics whose objects are waiting for their grace period.</summary>
    public const string TopicCleanup = "cleanup/deleted-topics";

    /// <summary>Marks a copy that copies its origin's objects by default. Those that 1.0.0 made lack it.</summary>
    public const string CopiesOrigin = "backup/copy-origin";

    public static string CleanupPrefixOf(TopicId topic) => $"cleanup/{topic.Value:N}/";

    /// <summary>The garbage of a partition that is waiting for its grace period. This key is overwritten.</summary>
    public static string CleanupOf(PartitionId id) =>
        string.Create(CultureInfo.InvariantCulture, $"{CleanupPrefixOf(id.Topic)}{id.Index}");

    public static string MarkerOf(TopicId topic) => $"{Markers}{topic.Value:N}";

    public static TopicId? ParseMarker(string key) =>
        Guid.TryParseExact(key.AsSpan(Markers.Length), "N", out Guid id) ? new TopicId(id) : null;

    public static string PrefixOf(TopicId topic) => $"topics/{topic.Value:N}/";

    public static string PrefixOf(PartitionId id) =>
        string.Create(CultureInfo.InvariantCulture, $"{PrefixOf(id.Topic)}{id.Index}/");

    public static string Of(PartitionId id, RemoteEntry entry) => string.Create(
        CultureInfo.InvariantCulture,
        $"{PrefixOf(id)}{entry.First.Value:D20}-{entry.Next.Value:D20}-{entry.Lineage:x16}-{entry.Version}-"
        + $"{entry.Nonce:x8}.{(entry.IsPage ? "page" : "log")}");

    /// <summary>The fields that a key holds; null if it is not one of ours. Every page gets level 1.</summary>
    public static RemoteEntry? Parse(string key)
    {
        CultureInfo culture = CultureInfo.InvariantCulture;
        string[] parts = key[(key.LastIndexOf('/') + 1)..].Split('-', '.');
        return parts is [{ Length: 20 }, { Length: 20 }, _, _, _, "log" or "page"]
            && long.TryParse(parts[0], NumberStyles.None, culture, out long first)
            && long.TryParse(parts[1], NumberStyles.None, culture, out long next) && first < next
            && ulong.TryParse(parts[2], NumberStyles.AllowHexSpecifier, culture, out ulong lineage)
            && long.TryParse(parts[3], NumberStyles.None, culture, out long version)
            && uint.TryParse(parts[4], NumberStyles.AllowHexSpecifier, culture, out uint nonce)
                ? new RemoteEntry
                {
                    First = new Offset(first),
                    Next = new Offset(next),
                    Lineage = lineage,
                    Version = version,
                    Nonce = nonce,
                    Level = parts[5] == "page" ? (byte)1 : (byte)0,
                }
                : null;
    }
}
