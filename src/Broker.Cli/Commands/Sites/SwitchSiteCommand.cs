using System.CommandLine;
using Broker.Tiering.Sites;

namespace Broker.Cli.Commands.Sites;

/// <summary><c>broker site switch --to SITE</c></summary>
internal sealed class SwitchSiteCommand()
    : TakeoverCommand("switch", "Move to a standby site without losing an acknowledged record; repeat it to resume")
{
    protected override string AuditAction => "SwitchSite";

    protected override Task<Outcome> PlanAsync(
        ParseResult parsed, Context context, SiteSurvey survey, string site, CancellationToken token) =>
        Task.FromResult(new Outcome(survey.Record.Site, site, survey.Point, IsDone: false)
        {
            Review = survey.Review(survey.Find(site)),
            Problem = SiteOperations.FindSwitchProblem(survey, site),
        });

    protected override Task<SiteRecord> ChangeAsync(
        ParseResult parsed, Context context, string site, CancellationToken token) =>
        context.Sites.SwitchAsync(site, token);
}
