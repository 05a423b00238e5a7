using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Model;
using Broker.Tiering.Backups;
using Broker.Tiering.Retaining;

namespace Broker.Cli.Commands.Backups;

/// <summary><c>broker backup prune</c>.</summary>
internal sealed class PruneBackupsCommand : BucketCommand
{
    private readonly Option<bool> _yes = new("--yes") { Description = "Delete. Without it, print the plan" };

    private readonly Option<bool> _records = new("--deleted-records")
    {
        Description = "First wait for a point without the deleted records of remaining topics, and erase those too",
    };

    public PruneBackupsCommand()
        : base("prune", "Delete the unpinned points before --point, and the data that only they hold")
    {
        Options.AddAll(_yes, DryRun.Option());
        Options.Add(_records);
    }

    protected override async Task<int> RunAsync(ParseResult parsed, Bucket bucket, CancellationToken token)
    {
        if (parsed.GetValue(_records) && bucket.Point is not null)
            throw new UsageException("--deleted-records prunes up to a new point; omit --point");

        BackupPoint oldest = await bucket.Archive.ReadPointAsync(bucket.Point, token);
        (long[] points, long[] pinned) = await BackupErasure.PlanAsync(bucket.Archive, oldest, token);
        bool deletes = parsed.IsConfirmed(_yes);
        RecordErasure? erasure =
            parsed.GetValue(_records) ? new(bucket.Archive, bucket.Options, bucket.Environment.Time) : null;
        if (erasure is not null && await erasure.CheckPinsAsync(oldest, token) is { } obstacle)
        {
            if (deletes)
                throw new BackupException(obstacle);
            Console.Error.WriteLine($"warning: {obstacle}");
        }

        if (deletes && erasure is not null)
        {
            Console.Error.WriteLine("waiting for the cluster to write three or more backup points");
            oldest = await erasure.RewriteAsync(token);
            (points, pinned) = await BackupErasure.PlanAsync(bucket.Archive, oldest, token);
        }

        if (deletes)
        {
            // First, so that an interrupted deletion is audited too.
            string action = erasure is null ? "PruneBackups" : "EraseRecords";
            await OfflineAudit.RecordAsync(
                bucket.Archive, action, $"prune points={points.Length} before={oldest.Number}", token);
            await BackupErasure.RunAsync(bucket.Archive, oldest, points, token);
        }

        if (deletes && erasure is not null && await erasure.FinishAsync(oldest, token) is [_, ..] left)
        {
            throw new BackupException(
                $"Deleted {CountText.Of(points.Length, "point")}, but the bucket may still have deleted records of "
                + $"{CarriedCuts.Describe(oldest.DecodeImage(), left)}. Unpin older points, or wait for restores, "
                + "compaction and retention, and repeat the command.");
        }

        JsonObject json = new()
        {
            ["isDeleted"] = deletes,
            ["points"] = points.Length,
            ["pinned"] = pinned.Select(number => new JsonObject { ["number"] = number }).ToJson(),
        };
        string what = $"{CountText.Of(points.Length, "point")} before point {oldest.Number}, which was taken at "
            + $"{Text(oldest.Time)}";
        parsed.PrintResult(
            json,
            deletes ? $"Deleted {what}." : $"Nothing was changed. Add --yes to delete {what}.",
            pinned.Length > 0 ? $"These pinned points stay, with their data: {string.Join(", ", pinned)}." : null);
        return 0;
    }
}
