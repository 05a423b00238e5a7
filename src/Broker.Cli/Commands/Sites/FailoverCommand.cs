using System.CommandLine;
using Broker.Tiering.Backups;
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
        Description = "Fail over although the site may be running, or the standby's hosts cannot connect",
    };

    private readonly Option<bool> _acceptLoss = new("--accept-data-loss")
    {
        Description = "Use a point that is partial, may split a transaction or has lost objects; skip unreadable ones",
    };

    // The guide of release 1.4.0 shows it. Every failover skips more offsets than it could ask for.
    private readonly Option<int?> _offsetGap = new("--offset-gap") { Hidden = true };

    public FailoverCommand()
        : base("failover", "Promote a standby after the loss of the active site, and report what may be lost") =>
        Options.AddAll(_point, _force, _acceptLoss, _offsetGap);

    protected override string AuditAction => "FailOverSite";

    protected override async Task<Outcome> PlanAsync(
        ParseResult parsed, Context context, SiteSurvey survey, string site, CancellationToken token)
    {
        (FailoverRequest request, StandbySite target) = (RequestOf(parsed, site), survey.Find(site));
        (BackupPoint point, string? problem) = await context.Sites.PlanFailoverAsync(survey, request, token);
        return new(survey.Record.Site, site, point, IsDone: false)
        {
            IsLossless = false,
            HasLease = survey.Record.Lease > TimeSpan.Zero,
            Review = survey.Review(target),
            Warning = survey.IsActiveSiteRunning && !request.Force
                ? $"site '{survey.Record.Site}' was running a moment ago. If it still is, the failover is refused"
                : target.FailoverProblem is null ? target.SwitchProblem : null,
            Problem = problem,
        };
    }

    protected override Task<SiteRecord> ChangeAsync(
        ParseResult parsed, Context context, string site, CancellationToken token) =>
        context.Sites.FailOverAsync(RequestOf(parsed, site), token);

    private FailoverRequest RequestOf(ParseResult parsed, string site) => parsed.GetValue(_point) is < 1 and var point
        ? throw new UsageException($"--point {point}: expected a number from 'broker backup list'")
        : new(site, parsed.GetValue(_point), parsed.GetValue(_force), parsed.GetValue(_acceptLoss));
}
