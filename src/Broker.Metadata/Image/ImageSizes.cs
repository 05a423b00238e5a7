using System.Text;

namespace Broker.Metadata;

/// <summary>Estimates the heap bytes of the image's entries, for the metadata budget.</summary>
internal static class ImageSizes
{
    /// <summary>A partition, or the fixed part of another entry.</summary>
    public const int Entry = 256;

    private const int Config = 96;

    /// <summary>Includes a few configs, so that retention can be changed while the budget is full.</summary>
    private const int MinTopic = 1536;

    /// <summary>Without its partitions.</summary>
    public static long OfTopic(string name, IReadOnlyDictionary<string, string> configs) =>
        Math.Max(MinTopic, (2 * Entry) + Of(name) + Of(configs));

    public static long OfGroup(string id, IReadOnlyDictionary<string, string> configs) =>
        configs.Count == 0 ? 0 : Entry + Of(id) + Of(configs);

    private static long Of(IReadOnlyDictionary<string, string> configs) =>
        configs.Sum(config => Config + Of(config.Key) + Of(config.Value));

    private static long Of(string text) => 2L * Encoding.UTF8.GetByteCount(text);
}
