using System.CommandLine;
using Broker.Cli.Commands.Backups;
using Broker.Tiering.Sites;

namespace Broker.Cli.Commands.Sites;

/// <summary><c>broker site cancel</c>. Exits with 1 if it is too late.</summary>
internal sealed class CancelSwitchCommand : SiteCommand
{
    /// <summary>On a host that could resume without it, the store counts as unreachable after this time.</summary>
    private static readonly TimeSpan StoreTimeout = TimeSpan.FromSeconds(10);

    private readonly Option<bool> _force = new("--force")
    {
        Description = "If the store is unreachable, make this host serve again. Stop the new site's brokers first",
    };

    public CancelSwitchCommand()
        : base("cancel", "Cancel a switch, unless the other site already serves clients") =>
        Options.AddAll(_force, CommonOptions.Format(), DryRun.Option());

    protected override async Task<int> RunAsync(ParseResult parsed, Context context, CancellationToken token)
    {
        SiteRecord? stopped = FindStoppedBy(context.Directory);
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(token);
        if (stopped is not null)
            timeout.CancelAfter(StoreTimeout);
        SiteRecord record;
        try
        {
            record = parsed.IsDryRun()
                ? (await context.Sites.SurveyAsync(timeout.Token)).Record
                : await context.Sites.CancelAsync("an operator ran 'broker site cancel'", timeout.Token);
        }
        catch (Exception failure) when (failure is IOException or OperationCanceledException
            && stopped is not null && !token.IsCancellationRequested)
        {
            string cause = failure is IOException ? failure.Message.TrimEnd('.') : "The store does not respond";
            return Resume(parsed, context, stopped, cause);
        }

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

    // With the store, the command works on any host, and for users who cannot read a data directory.
    private static SiteRecord? FindStoppedBy(SiteDirectory directory)
    {
        try
        {
            return directory.StoppedBy;
        }
        catch (IOException)
        {
            return null;
        }
    }

    private int Resume(ParseResult parsed, Context context, SiteRecord stopped, string cause)
    {
        (string own, string other) = (context.Directory.SiteName, stopped.IsSwitching ? stopped.Target : stopped.Site);
        string risk = (stopped.IsSwitching || stopped.CanBeUndone
                ? $"Keep site '{other}' stopped until 'broker site status' shows that '{own}' is active. If '{other}' "
                    + "has already taken over, this site retires once the store is back"
                : "A failover cannot be cancelled, so this site retires again once the store is back")
            + ", and the records that it accepts until then need 'broker site rescue'."
            + (context.Options.Site.Lease > TimeSpan.Zero ? " Also restart this broker with site.lease.ms=0." : "");
        if (!parsed.GetValue(_force))
            throw new IOException($"{cause}. {SiteDirectory.ResumeAdvice}. {risk}");
        if (parsed.IsDryRun())
            return DryRun.Print(parsed, $"make broker {context.Options.Id} serve again without the store");

        context.Directory.RequestResume();
        parsed.PrintResult(
            new() { ["site"] = own, ["cancelled"] = false, ["resumed"] = true },
            $"Broker {context.Options.Id} serves again without the store. Repeat this command on each host of site "
            + $"'{own}'. {risk}");
        return 0;
    }
}
