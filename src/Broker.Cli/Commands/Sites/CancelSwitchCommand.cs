using System.CommandLine;
using Broker.Cli.Commands.Backups;
using Broker.Tiering.Sites;

namespace Broker.Cli.Commands.Sites;

/// <summary><c>broker site cancel</c>. Exits with 1 if it is too late.</summary>
internal sealed class CancelSwitchCommand : SiteCommand
{
    public CancelSwitchCommand()
        : base("cancel", "Cancel a switch, unless the other site already serves clients") =>
        Options.AddAll(CommonOptions.Format(), DryRun.Option());

    protected override async Task<int> RunAsync(ParseResult parsed, Context context, CancellationToken token)
    {
        SiteRecord record = parsed.IsDryRun()
            ? (await context.Sites.SurveyAsync(token)).Record
            : await context.Sites.CancelAsync("an operator ran 'broker site cancel'", token);
        if (record is { Phase: SitePhase.Promoting, CanBeUndone: false })
        {
            throw new IOException(
                $"It is too late: {Describe(record)}. Start its hosts and switch back, or fail over to another site.");
        }

        if (parsed.IsDryRun())
        {
            string action = record.CanBeUndone || record.IsSwitching ? "cancel the switch" : "cancel nothing";
            return DryRun.Print(parsed, $"{action}: {Describe(record)}");
        }

        bool cancelled = record.Note.Length > 0;
        if (cancelled)
            await OfflineAudit.RecordAsync(new(context.Store), "CancelSiteSwitch", $"site={record.Site}", token);
        parsed.PrintResult(
            new() { ["site"] = record.Site, ["cancelled"] = cancelled },
            $"{(cancelled ? "Cancelled" : "No switch is in progress")}: {Describe(record)}.");
        return 0;
    }
}
