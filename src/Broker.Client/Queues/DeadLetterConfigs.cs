using System.Globalization;

namespace Broker.Client.Queues;

/// <summary>The name and configs of a dead-letter topic that a client creates.</summary>
internal static class DeadLetterConfigs
{
    public const string GroupConfig = "errors.deadletterqueue.topic.name";

    private const int MaxGroupPrefix = 245;

    /// <summary>With these, no dead letter expires or is compacted away.</summary>
    public static Dictionary<string, string?> KeepingConfigs() =>
        new() { ["cleanup.policy"] = "delete", ["retention.ms"] = "-1", ["retention.bytes"] = "-1" };

    /// <summary>Adds the size at which the topic refuses writes, which Apache Kafka does not have.</summary>
    public static Dictionary<string, string?> NewConfigs() => new(KeepingConfigs())
    {
        ["segment.bytes"] = "67108864",
        ["broker.backlog.max.bytes"] = new QueueSettings().MaxBytes.ToString(CultureInfo.InvariantCulture),
    };

    /// <summary>A group's id need not be a valid topic name.</summary>
    public static string DefaultNameOf(string group)
    {
        string name = string.Concat(
            group.Take(MaxGroupPrefix).Select(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '_' ? c : '-'));
        return $"{(name.StartsWith("__", StringComparison.Ordinal) ? name.TrimStart('_') : name)}.dlq";
    }
}
