using System.CommandLine;
using Broker.Cli.Commands.Backups;
using Broker.Tiering.Sites;

namespace Broker.Cli.Commands.Sites;

/// <summary><c>broker site cancel</c>. Exits with 1 if it is too late.</summary>
internal sealed class CancelSwitchCommand()
    : SiteCommand("cancel", "Cancel a switch, unless the other site already serves clients")
{
    protected override async Task<int> RunAsync(ParseResult parsed, Context context, CancellationToken token)
    {
        SiteRecord record = await context.Sites.CancelAsync("an operator ran 'broker site cancel'", token);
        if (record.Phase == SitePhase.Promoting)
        {
            throw new IOException(
                $"It is too late: {Describe(record)}. Start its hosts and switch back, or fail over to another site.");
        }

        if (record.Note.Length > 0)
            await OfflineAudit.RecordAsync(new(context.Store), "CancelSiteSwitch", $"site={record.Site}", token);
        Console.WriteLine(
            $"{(record.Note.Length > 0 ? "Cancelled" : "No switch is in progress")}: {Describe(record)}.");
        return 0;
    }
}
