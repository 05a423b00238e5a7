using System.Globalization;
using Broker.Cli.Output;
using Broker.Client.Health;
using Broker.Model;

namespace Broker.Cli.Commands.Cluster;

/// <summary>Prints one row for all the partitions that have the same problem, the leaderless ones first.</summary>
internal static class PartitionSummary
{
    public const int MaxRows = 20;

    private const string Leaderless = "leaderless";

    public static void Print(IReadOnlyList<PartitionHealth> partitions)
    {
        IGrouping<string, PartitionHealth>[] groups = [.. partitions.GroupBy(Describe)
            .OrderBy(group => group.First().State != Leaderless).ThenByDescending(group => group.Count())];
        TextTable.Print(["PARTITIONS", "TOPICS", "EXAMPLE", "PROBLEM"], groups.Take(MaxRows).Select(Row));
        string omitted = groups.Length > MaxRows
            ? $", {groups.Skip(MaxRows).Sum(group => group.Count())} of them by other problems"
            : "";
        Console.WriteLine(
            $"{CountText.Of(partitions.Count, "partition is", "partitions are")} affected{omitted}; --all or --format "
            + "json lists each");
    }

    private static string[] Row(IGrouping<string, PartitionHealth> group) =>
    [
        group.Count().ToString(CultureInfo.InvariantCulture),
        group.DistinctBy(each => each.Name.Topic).Count().ToString(CultureInfo.InvariantCulture),
        $"{group.First().Name.Topic}/{group.First().Name.Partition}",
        string.Join("; ", group.Select(each => each.RebuildObstacle).OfType<string>().Take(1).Prepend(group.Key)),
    ];

    // Lags and sizes differ between partitions, so they are left out.
    private static string Describe(PartitionHealth health)
    {
        string?[] parts =
        [
            health.State == Leaderless ? "no leader" : null,
            On("down", health.Partition.Offline),
            On("not in sync", health.NotInSync.Except(health.Partition.Offline)),
            On("quarantined", health.Faulty.Where(each => each.IsQuarantined).Select(each => each.Broker)),
            On("cannot write", health.Faulty.Where(each => each.IsStorageFull).Select(each => each.Broker)),
            health.RetentionWaitsFor is { } follower ? $"retention waits for {follower}" : null,
        ];
        return string.Join("; ", parts.OfType<string>());

        static string? On(string problem, IEnumerable<BrokerId> brokers) =>
            string.Join(',', brokers.Order()) is [_, ..] ids ? $"{problem} on broker {ids}" : null;
    }
}
