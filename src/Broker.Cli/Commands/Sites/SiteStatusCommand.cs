using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Model;
using Broker.Protocol;
using Broker.Tiering.Sites;

namespace Broker.Cli.Commands.Sites;

/// <summary><c>broker site status</c>. Exits with 1 unless <see cref="SiteSurvey.IsCovered"/>.</summary>
internal sealed class SiteStatusCommand : SiteCommand
{
    public SiteStatusCommand()
        : base("status", "Show the active site, and whether a standby could take over; exits with 1 if none could") =>
        Options.Add(CommonOptions.Format());

    protected override async Task<int> RunAsync(ParseResult parsed, Context context, CancellationToken token)
    {
        SiteSurvey survey = await context.Sites.SurveyAsync(token);
        parsed.Print(new(ToJson(survey), () => Print(survey)));
        return survey.IsCovered ? 0 : 1;
    }

    private static double? LagOf(SiteSurvey survey, DateTimeOffset? staged) =>
        survey.LagOf(staged) is { } lag ? Math.Round(lag.TotalSeconds, 1) : null;

    private static string StateOf(StandbySite site, HostReport host) => !host.IsCurrent ? "down"
        : host.Role == HostRole.Retired ? "retired"
        : site.ProblemOf(host) is null ? "ready"
        : "not ready";

    private static void Print(SiteSurvey survey)
    {
        SiteRecord record = survey.Record;
        string silence = survey.IsActiveSiteRunning || record.Phase == SitePhase.Promoting ? ""
            : survey.Leader is null ? ", but has not reported yet"
            : survey.Leader.Staged is { } last ? $", but has not reported since {Text(last)}"
            : ", but does not report";
        Console.WriteLine(Describe(record) + silence);
        Console.WriteLine($"  cluster:      {record.Cluster}");
        Console.WriteLine($"  lineage:      {record.Lineage}");
        if (survey.Point is { } point)
            Console.WriteLine($"  backup point: {point.Number}, taken at {Text(point.Time)}");
        if (record.Note.Length > 0)
            Console.WriteLine($"  last switch:  cancelled at {Text(record.Time)}: {record.Note}");
        if (record.Takeover is { } failover and ({ IsPlanned: false } or { AcceptsLoss: true }))
            Console.WriteLine($"  failed over:  from '{failover.FromSite}'");
        Console.WriteLine();
        if (survey.Standbys.Length == 0)
        {
            Console.WriteLine("No standby has reported. Start one with site.name and site.standby=true.");
            return;
        }

        TextTable.Print(
            ["STANDBY", "BROKER", "STATE", "LAG", "VERSION"],
            survey.Standbys.SelectMany(site => site.Hosts, string[] (site, host) =>
            [
                host.Site, $"{host.Broker}", StateOf(site, host),
                LagOf(survey, host.Staged) is { } lag ? $"{lag} s" : "-", host.Version,
            ]));
        foreach (SiteReview review in survey.Standbys.Select(survey.Review))
        {
            foreach (string problem in ShortfallsOf(survey, review).Prepend(review.SwitchProblem).OfType<string>())
                Console.WriteLine($"{problem}.");

            // The site's problem names only one host.
            foreach (HostReport host in review.Standby.Hosts.Where(each => each.Reason == RefusalReason.NeedsRescue))
                Console.WriteLine($"  broker {host.Broker} keeps its disks: {host.Problem}.");
            if (review.Inherited is [_, ..] settings)
            {
                Console.WriteLine(
                    $"Site '{review.Standby.Name}' has settings that delete more, so the cluster keeps {settings}.");
            }
        }
    }

    private static IEnumerable<string> ShortfallsOf(SiteSurvey survey, SiteReview review) => review.Shortfalls
        .Append(survey.StalePoint).Append(survey.IsExact ? null : "the newest record of the site log cannot be read")
        .OfType<string>();

    private static JsonObject ToJson(SiteSurvey survey) => new()
    {
        ["site"] = survey.Record.Site,
        ["phase"] = survey.Record.Phase.ToString().ToLowerInvariant(),
        ["target"] = survey.Record.IsSwitching ? survey.Record.Target : null,
        ["isRunning"] = survey.IsActiveSiteRunning,
        ["cluster"] = $"{survey.Record.Cluster}",
        ["lineage"] = $"{survey.Record.Lineage}",
        ["point"] = survey.Point?.Number,
        ["pointTime"] = survey.Point?.Time,
        ["lastCompletePoint"] = survey.Point is { IsComplete: true } whole ? whole.Number : survey.Point?.LastComplete,
        ["cancelledBecause"] = survey.Record.Note.Length > 0 ? survey.Record.Note : null,
        ["standbys"] = survey.Standbys.Select(survey.Review).Select(review => new JsonObject
        {
            ["site"] = review.Standby.Name,
            ["isReady"] = review.SwitchProblem is null,
            ["canFailOver"] = (review.Standby.FailoverProblem ?? review.Standby.QuorumProblem) is null,
            ["problem"] = review.SwitchProblem,
            ["shortfalls"] = ShortfallsOf(survey, review).ToJson(),
            ["inheritedSettings"] = review.Inherited is [_, ..] settings ? settings : null,
            ["hosts"] = review.Standby.Hosts.Select(host => new JsonObject
            {
                ["broker"] = host.Broker.Value,
                ["state"] = StateOf(review.Standby, host),
                ["lagSeconds"] = LagOf(survey, host.Staged),
                ["version"] = host.Version,
                ["problem"] = review.Standby.ProblemOf(host),
                ["reason"] = host.Reason is { } reason ? ErrorText.NameOf(reason) : null,
            }).ToJson(),
        }).ToJson(),
    };
}
