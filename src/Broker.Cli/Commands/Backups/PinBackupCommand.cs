using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Protocol.Admin.Restoring;
using Broker.Tiering.Backups;

namespace Broker.Cli.Commands.Backups;

/// <summary><c>broker backup pin</c> and <c>broker backup unpin</c>.</summary>
internal sealed class PinBackupCommand : PointsCommand
{
    private readonly bool _pins;

    public PinBackupCommand(bool pins)
        : base(
            pins ? "pin" : "unpin",
            pins ? "Keep a backup point until it is unpinned" : "Let the pinned point that --point names expire")
    {
        _pins = pins;
        Options.Add(DryRun.Option());
    }

    protected override async Task RunAsync(BackupArchive archive, ParseResult parsed, CancellationToken token)
    {
        BackupPin pin = await new BackupPoints(archive).PinAsync(RequestOf(parsed), token);
        if (!parsed.IsDryRun())
            await OfflineAudit.RecordAsync(archive, _pins ? "PinBackup" : "UnpinBackup", $"point={pin.Number}", token);
        Print(pin, parsed);
    }

    protected override async Task RunAsync(BrokerClient client, ParseResult parsed, CancellationToken token) => Print(
        await client.AdminClient.Operations.RunAsync(
            BackupOperations.Pin, RequestOf(parsed), $"cannot {Name} the backup point", token),
        parsed);

    private PinBackupRequest RequestOf(ParseResult parsed) => _pins || Bucket.PointOf(parsed) is not null
        ? new(Bucket.PointOf(parsed), _pins, parsed.IsDryRun())
        : throw new UsageException("unpin needs --point; see 'broker backup list'");

    private void Print(BackupPin pin, ParseResult parsed)
    {
        string point = $"backup point {pin.Number}{(pin.Time is { } taken ? $", taken at {PointText.Of(taken)}" : "")}";
        var result = new JsonObject { ["number"] = pin.Number };
        if (pin.Time is { } time)
            result["time"] = time;

        if (parsed.IsDryRun())
            ExitCode = DryRun.Print(parsed, $"{Name} {point}");
        else
            parsed.PrintResult(result, $"{(_pins ? "Pinned" : "Unpinned")} {point}.");
    }
}
