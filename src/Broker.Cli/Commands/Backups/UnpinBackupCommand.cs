using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Tiering.Backups;
using Broker.Tiering.Retaining;

namespace Broker.Cli.Commands.Backups;

/// <summary><c>broker backup unpin</c>.</summary>
internal sealed class UnpinBackupCommand : BucketCommand
{
    public UnpinBackupCommand()
        : base("unpin", "Let the pinned point that --point names expire") => Options.Add(DryRun.Option());

    protected override async Task<int> RunAsync(ParseResult parsed, Bucket bucket, CancellationToken token)
    {
        long number = bucket.Point ?? throw new UsageException("unpin needs --point; see 'broker backup list'");
        var pins = new PointPins(bucket.Archive);
        if (!(await pins.ListAsync(token)).Contains(number))
            throw new BackupException($"Backup point {number} is not pinned; see 'broker backup list'.");

        if (parsed.IsDryRun())
            return DryRun.Print(parsed, $"unpin backup point {number}");

        await OfflineAudit.RecordAsync(bucket.Archive, "UnpinBackup", $"point={number}", token);
        await pins.UnpinAsync(number, token);
        if (bucket.IsJson)
            Json.Print(new JsonObject { ["number"] = number });
        else
            Console.WriteLine($"Unpinned backup point {number}.");
        return 0;
    }
}
