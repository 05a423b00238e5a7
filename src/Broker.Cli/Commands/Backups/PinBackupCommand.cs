using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Tiering.Backups;
using Broker.Tiering.Retaining;

namespace Broker.Cli.Commands.Backups;

/// <summary><c>broker backup pin</c>.</summary>
internal sealed class PinBackupCommand : BucketCommand
{
    public PinBackupCommand()
        : base("pin", "Keep a backup point until it is unpinned") => Options.Add(DryRun.Option());

    protected override async Task<int> RunAsync(ParseResult parsed, Bucket bucket, CancellationToken token)
    {
        BackupPoint point = await bucket.Archive.ReadPointAsync(bucket.Point, token);
        PointPins pins = new(bucket.Archive);
        if (parsed.IsDryRun())
        {
            await pins.ValidateAsync(point, token);
            return DryRun.Print(parsed, $"pin backup point {point.Number}, taken at {Text(point.Time)}");
        }

        await pins.PinAsync(point, token);
        await OfflineAudit.RecordAsync(bucket.Archive, "PinBackup", $"point={point.Number}", token);
        if (bucket.IsJson)
            Json.Print(new JsonObject { ["number"] = point.Number, ["time"] = point.Time });
        else
            Console.WriteLine($"Pinned backup point {point.Number}, taken at {Text(point.Time)}.");
        return 0;
    }
}
