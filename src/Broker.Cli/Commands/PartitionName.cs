using System.Globalization;

namespace Broker.Cli.Commands;

/// <summary>A partition as it is named on the command line.</summary>
internal static class PartitionName
{
    public const string Description = "TOPIC/PARTITION or TOPIC-PARTITION, as in orders/0";

    public static (string Topic, int Partition) Parse(string text)
    {
        int at = text.LastIndexOf(text.Contains('/', StringComparison.Ordinal) ? '/' : '-');
        return at > 0
            && int.TryParse(text[(at + 1)..], NumberStyles.None, CultureInfo.InvariantCulture, out int partition)
            ? (text[..at], partition)
            : throw new UsageException($"{text}: expected {Description}");
    }
}
