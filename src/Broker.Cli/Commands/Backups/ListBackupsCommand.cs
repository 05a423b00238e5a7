using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Tiering.Backups;
using Broker.Tiering.Retaining;

namespace Broker.Cli.Commands.Backups;

/// <summary><c>broker backup list</c>.</summary>
internal sealed class ListBackupsCommand() : BucketCommand("list", "List the backup points, and describe the latest")
{
    protected override async Task<int> RunAsync(ParseResult parsed, Bucket bucket, CancellationToken token)
    {
        List<(long Number, DateTimeOffset Written)> points = await bucket.Archive.ListPointsAsync(token);
        HashSet<long> pins = await new PointPins(bucket.Archive).ListAsync(token);

        // The list comes first, because it is needed most when the latest point is corrupt.
        if (!bucket.IsJson && points.Count > 0)
        {
            TextTable.Print(
                ["POINT", "WRITTEN", "PINNED"],
                points.Select(string[] (each) =>
                    [$"{each.Number}", Text(each.Written), pins.Contains(each.Number) ? "yes" : ""]));
            Console.WriteLine();
        }

        BackupPoint point = await bucket.Archive.ReadPointAsync(bucket.Point, token);
        if (bucket.IsJson)
        {
            Json.Print(new JsonObject
            {
                ["point"] = ToJson(point, point.DecodeImage()),
                ["points"] = points.Select(each => new JsonObject
                {
                    ["number"] = each.Number,
                    ["written"] = each.Written,
                    ["isPinned"] = pins.Contains(each.Number),
                }).ToJson(),
            });
        }
        else
        {
            Print(point, point.DecodeImage());
        }

        return 0;
    }
}
