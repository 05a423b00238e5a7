using System.Globalization;
using Broker.HttpApi.Errors;
using Broker.HttpApi.Pipeline;
using Broker.Metadata;

namespace Broker.HttpApi.Records;

/// <summary>An offset in a partition of the topic that a request names.</summary>
internal sealed record RecordPosition(int Partition, long Offset)
{
    /// <summary>Reads a query parameter such as <c>0:15,2:7</c>.</summary>
    public static RecordPosition[] ParseAll(string name, string text) => Array.ConvertAll(text.Split(','), each =>
        each.Split(':') is [var left, var right]
        && int.TryParse(left, NumberStyles.None, CultureInfo.InvariantCulture, out int partition)
        && long.TryParse(right, NumberStyles.None, CultureInfo.InvariantCulture, out long offset)
            ? new RecordPosition(partition, offset)
            : throw Inputs.Invalid(name, each, "PARTITION:OFFSET, separated by commas"));

    /// <summary>Validates a list with one offset for each of some partitions.</summary>
    public static Dictionary<int, long> ByPartition(string name, IReadOnlyList<RecordPosition> all, TopicImage topic)
    {
        Dictionary<int, long> offsets = [];
        foreach ((int partition, long offset) in Inputs.Items(name, all, topic.Partitions.Count))
        {
            if (!offsets.TryAdd(Inputs.Partition(topic, partition), Inputs.InRange("offset", offset, 0, long.MaxValue)))
                throw ProblemException.Invalid($"'{name}' has partition {partition} twice.", "List it once.");
        }

        return offsets;
    }
}
