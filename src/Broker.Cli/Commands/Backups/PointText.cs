using System.Globalization;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Model;
using Broker.Protocol.Admin.Restoring;
using Broker.Tiering.Backups;

namespace Broker.Cli.Commands.Backups;

/// <summary>Prints what a backup point holds.</summary>
internal static class PointText
{
    public static JsonObject ToJson(BackupSummary point) => new()
    {
        ["number"] = point.Number,
        ["time"] = point.Time,
        ["cluster"] = point.Cluster,
        ["topics"] = point.Topics,
        ["partitions"] = point.Partitions,
        ["users"] = point.Users,
        ["acls"] = point.Acls,
        ["quotas"] = point.Quotas,
        ["openTransactions"] = point.OpenTransactions,
        ["untieredBytes"] = point.UntieredBytes,
        ["lastCompletePoint"] = point.LastComplete ?? point.Number,
        ["isUnproven"] = point.IsUnproven,
        ["carriedPartitions"] = point.Carried.Select(each => new JsonObject
        {
            ["topic"] = each.Topic,
            ["partition"] = each.Partition,
            ["time"] = each.Time,
        }).ToJson(),
    };

    public static void Print(BackupSummary point)
    {
        long age = Math.Max(0, (long)(DateTimeOffset.UtcNow - point.Time).TotalSeconds);
        Console.WriteLine($"Backup point {point.Number} of cluster {point.Cluster}");
        Console.WriteLine($"  taken:             {Of(point.Time)}, {age} s ago");
        Console.WriteLine($"  topics:            {point.Topics}, with {CountText.Of(point.Partitions, "partition")}");
        Console.WriteLine(
            $"  access:            {CountText.Of(point.Users, "user")}, {CountText.Of(point.Acls, "ACL")}, "
            + CountText.Of(point.Quotas, "quota"));
        Console.WriteLine($"  open transactions: {point.OpenTransactions}, which a restore aborts");
        Console.WriteLine($"  untiered data:     {ByteText.Of(point.UntieredBytes)}");
        foreach (var carried in point.Carried.GroupBy(each => each.Time).OrderBy(each => each.Key))
        {
            string names = CarriedCuts.Describe(carried.Select(each => $"{each.Topic ?? "(hidden)"}-{each.Partition}"));
            Console.WriteLine($"  without a leader:  {names}, as of {Of(carried.Key)}");
        }

        if (point.IsUnproven)
            Console.WriteLine("  unproven:          it may hold a part of a transaction, or lack schemas");
        if (point.LastComplete is { } complete)
            Console.WriteLine($"  complete point:    {complete} is the latest with all partitions from one moment");
    }

    public static string Of(DateTimeOffset time) =>
        time.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture);
}
