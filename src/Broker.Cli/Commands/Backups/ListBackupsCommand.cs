using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Protocol.Admin.Restoring;
using Broker.Tiering.Backups;

namespace Broker.Cli.Commands.Backups;

/// <summary><c>broker backup list</c>.</summary>
internal sealed class ListBackupsCommand() : PointsCommand("list", "List the backup points, and describe the latest")
{
    protected override async Task RunAsync(BackupArchive archive, ParseResult parsed, CancellationToken token) =>
        Print(await new BackupPoints(archive).ListAsync(new(Bucket.PointOf(parsed)), token), parsed);

    protected override async Task RunAsync(BrokerClient client, ParseResult parsed, CancellationToken token) => Print(
        await client.AdminClient.Operations.RunAsync(
            BackupOperations.List, new(Bucket.PointOf(parsed)), "cannot list the backup points", token),
        parsed);

    private static void Print(BackupListing listing, ParseResult parsed)
    {
        // The list comes first, because it is needed most when the latest point is corrupt.
        if (listing.Points.Count > 0)
        {
            TextTable points = new(
                ["POINT", "WRITTEN", "PINNED"],
                listing.Points.Select(string[] (each) =>
                    [$"{each.Number}", PointText.Of(each.Written), each.IsPinned ? "yes" : ""]));
            parsed.PrintResult(null, points, "");
        }

        BackupSummary point = listing.Point ?? throw new BackupException(listing.Problem!);
        JsonObject json = new()
        {
            ["point"] = PointText.ToJson(point),
            ["points"] = listing.Points.Select(each => new JsonObject
            {
                ["number"] = each.Number,
                ["written"] = each.Written,
                ["isPinned"] = each.IsPinned,
            }).ToJson(),
        };
        parsed.Print(new(json, () => PointText.Print(point)));
    }
}
