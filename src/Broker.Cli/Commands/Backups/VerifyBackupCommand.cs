using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Model;
using Broker.Tiering.Backups;
using Broker.Tiering.Verifying;

namespace Broker.Cli.Commands.Backups;

/// <summary><c>broker backup verify</c>. Exits with 1 if an object is missing or corrupt.</summary>
internal sealed class VerifyBackupCommand : BucketCommand
{
    private readonly Option<bool> _quick = new("--quick")
    {
        Description = "Check only that the data objects exist with their sizes, instead of downloading them",
    };

    public VerifyBackupCommand()
        : base("verify", "Check every object that a restore of a backup point needs") => Options.Add(_quick);

    protected override async Task<int> RunAsync(ParseResult parsed, Bucket bucket, CancellationToken token)
    {
        BackupPoint point = await bucket.Archive.ReadPointAsync(bucket.Point, token);
        parsed.Print(new(null, () => Print(point, point.DecodeImage())));

        var verifier = new BackupVerifier(bucket.Archive, parsed.GetValue(_quick));
        BackupReport report = await verifier.VerifyAsync(point, token);
        bool isIntact = report.Problems.Count == 0;
        JsonObject json = new()
        {
            ["point"] = ToJson(point, point.DecodeImage()),
            ["objects"] = report.Objects,
            ["bytes"] = report.Bytes,
            ["isIntact"] = isIntact,
            ["problems"] = report.Problems.ToJson(),
        };
        string verdict = isIntact ? "no problems found" : $"{report.Problems.Count} MISSING OR CORRUPT";
        parsed.PrintResult(json,
        [
            "",
            .. report.Problems,
            $"{CountText.Of(report.Objects, "object")} with {ByteText.Of(report.Bytes)} checked: {verdict}",
        ]);

        return isIntact ? 0 : 1;
    }
}
