using System.CommandLine;
using Broker.Tiering.Backups;
using Broker.Tiering.Retaining;
using Broker.Tiering.Sites;

namespace Broker.Cli.Commands.Sites;

/// <summary><c>broker site failover --to SITE</c></summary>
internal sealed class FailoverCommand : TakeoverCommand
{
    private readonly Option<long?> _point = new("--point")
    {
        Description = "The number of a backup point; default: the latest",
    };

    private readonly Option<bool> _force = new("--force")
    {
        Description = "Fail over although the site is running, or the standby's hosts cannot connect",
    };

    private readonly Option<bool> _stopped = new("--old-site-stopped")
    {
        Description = "Confirm that the old site is stopped or has no clients, if it cannot be reached; default: ask",
    };

    private readonly Option<bool> _acceptLoss = new("--accept-data-loss")
    {
        Description = "Use a point that is partial, may split a transaction or has lost objects; skip unreadable ones",
    };

    // The guide of release 1.4.0 shows it. Every failover skips more offsets than it could ask for.
    private readonly Option<int?> _offsetGap = new("--offset-gap") { Hidden = true };

    public FailoverCommand()
        : base("failover", "Promote a standby after the loss of the active site, and report what may be lost") =>
        Options.AddAll(_point, _stopped, _force, _acceptLoss, _offsetGap);

    protected override string AuditAction => "FailOverSite";

    protected override async Task<Outcome> PlanAsync(
        ParseResult parsed, Context context, SiteSurvey survey, string site, CancellationToken token)
    {
        (FailoverRequest request, StandbySite target) = (RequestOf(parsed, site), survey.Find(site));
        (BackupPoint point, string? problem) = await context.Sites.PlanFailoverAsync(survey, request, token);
        OldSiteCheck? old = request.Force ? null : await context.Sites.CheckOldSiteAsync(survey, token);
        return new(survey.Record.Site, site, point, IsDone: false)
        {
            IsLossless = false,
            HasLease = survey.Record.Lease > TimeSpan.Zero,
            Review = survey.Review(target),
            Warning = target.FailoverProblem is null ? target.SwitchProblem : null,
            Question = request.IsOldSiteStopped ? null : old?.Question,
            Superseded = await new SupersededPoints(new(context.Store)).PlanAsync(point.Number, token),
            Problem = problem ?? old?.Refusal,
        };
    }

    protected override Task<SiteRecord> ChangeAsync(
        ParseResult parsed, Context context, string site, CancellationToken token) =>
        context.Sites.FailOverAsync(RequestOf(parsed, site), token);

    private FailoverRequest RequestOf(ParseResult parsed, string site) => parsed.GetValue(_point) is < 1 and var point
        ? throw new UsageException($"--point {point}: expected a number from 'broker backup list'")
        : new(site, parsed.GetValue(_point), parsed.GetValue(_force), parsed.GetValue(_acceptLoss))
        {
            IsOldSiteStopped = parsed.GetValue(_stopped),
        };
}
