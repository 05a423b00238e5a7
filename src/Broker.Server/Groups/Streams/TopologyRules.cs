using Broker.Metadata;

namespace Broker.Server.Groups.Streams;

/// <summary>The checks of a topology that do not depend on the cluster. Each returns the reason, or null.</summary>
internal static class TopologyRules
{
    public const int MaxSubtopologies = 1000;
    public const int MaxTopics = 10_000;

    /// <summary>Half of a batch of __consumer_offsets.</summary>
    public const int MaxBytes = 512 << 10;

    public static string? CheckNames(Topology topology) => topology.TopicNames
        .Select(name => InternalTopics.IsInternal(name)
            ? $"A topology cannot use the broker's internal topic '{name}'."
            : TopicNames.Check(name)?.Message)
        .FirstOrDefault(reason => reason is not null);

    public static string? CheckStructure(Topology topology)
    {
        IReadOnlyList<Subtopology> parts = topology.Subtopologies;
        int topics = parts.Sum(part => part.Inputs.Count() + part.Changelogs.Length);
        if (parts.Count > MaxSubtopologies || topics > MaxTopics || topology.Encoded.Length > MaxBytes)
        {
            return $"A topology has at most {MaxSubtopologies} subtopologies, {MaxTopics} topics and {MaxBytes} bytes. "
                + "Split the application, or use group.protocol=classic.";
        }

        if (parts.Any(part => part.Id.Length > TopicNames.MaxLength))
            return $"A subtopology id has at most {TopicNames.MaxLength} characters.";
        if (parts.GroupBy(part => part.Key).FirstOrDefault(same => same.Count() > 1) is { } twice)
            return $"Subtopology '{twice.First().Id}' is declared twice.";
        Dictionary<string, int> counts = TopologyLayout.DeriveCounts(topology, _ => 1);
        return parts.Select(part => Check(part, counts)).FirstOrDefault(reason => reason is not null);
    }

    private static string? Check(Subtopology part, Dictionary<string, int> counts)
    {
        if (Array.Find(part.Changelogs, topic => topic.Partitions != 0) is { } changelog)
            return $"Changelog topic '{changelog.Name}' has one partition per task; declare it with 0 partitions.";
        if (Array.Find(part.RepartitionSources, topic => topic.Partitions < 0) is { } negative)
            return $"Repartition topic '{negative.Name}' has a negative number of partitions.";
        if (!part.Inputs.Any())
            return $"Subtopology '{part.Id}' has no source topic.";
        return part.Inputs.FirstOrDefault(topic => !counts.ContainsKey(topic)) is { } unfed
            ? $"No source topic leads to repartition topic '{unfed}', so its number of partitions is unknown."
            : null;
    }
}
