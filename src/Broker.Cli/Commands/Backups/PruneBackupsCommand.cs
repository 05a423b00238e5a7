using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Tiering.Backups;
using Broker.Tiering.Retaining;

namespace Broker.Cli.Commands.Backups;

/// <summary><c>broker backup prune</c>.</summary>
internal sealed class PruneBackupsCommand : BucketCommand
{
    private readonly Option<bool> _yes = new("--yes") { Description = "Delete. Without it, print the plan" };

    public PruneBackupsCommand()
        : base("prune", "Delete the unpinned points before --point, and the data that only they hold") =>
        Options.Add(_yes);

    protected override async Task<int> RunAsync(ParseResult parsed, Bucket bucket, CancellationToken token)
    {
        BackupPoint oldest = await bucket.Archive.ReadPointAsync(bucket.Point, token);
        (long[] points, long[] pinned) = await BackupErasure.PlanAsync(bucket.Archive, oldest, token);
        bool deletes = parsed.GetValue(_yes);
        if (deletes)
            await BackupErasure.RunAsync(bucket.Archive, oldest, points, token);
        if (bucket.IsJson)
        {
            Json.Print(new JsonObject
            {
                ["isDeleted"] = deletes,
                ["points"] = points.Length,
                ["pinned"] = pinned.Select(number => new JsonObject { ["number"] = number }).ToJson(),
            });
            return 0;
        }

        string what = $"{points.Length} points before point {oldest.Number}, which was taken at {Text(oldest.Time)}";
        Console.WriteLine(deletes ? $"Deleted {what}." : $"Nothing was changed. Add --yes to delete {what}.");
        if (pinned.Length > 0)
            Console.WriteLine($"These pinned points stay, with their data: {string.Join(", ", pinned)}.");
        return 0;
    }
}
