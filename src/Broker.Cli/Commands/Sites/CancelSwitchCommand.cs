using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Commands.Backups;
using Broker.Cli.Output;
using Broker.Tiering.Sites;

namespace Broker.Cli.Commands.Sites;

/// <summary><c>broker site cancel</c>. Exits with 1 if it is too late.</summary>
internal sealed class CancelSwitchCommand : SiteCommand
{
    private readonly Option<OutputFormat> _format = CommonOptions.Format();

    public CancelSwitchCommand()
        : base("cancel", "Cancel a switch, unless the other site already serves clients") =>
        Options.AddAll(_format, DryRun.Option());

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
        if (parsed.GetValue(_format) == OutputFormat.Json)
            Json.Print(new JsonObject { ["site"] = record.Site, ["cancelled"] = cancelled });
        else
            Console.WriteLine($"{(cancelled ? "Cancelled" : "No switch is in progress")}: {Describe(record)}.");
        return 0;
    }
}
