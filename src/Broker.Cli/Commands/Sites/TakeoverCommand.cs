using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Commands.Backups;
using Broker.Cli.Output;
using Broker.Metadata;
using Broker.Tiering.Backups;
using Broker.Tiering.Retaining;
using Broker.Tiering.Sites;

namespace Broker.Cli.Commands.Sites;

/// <summary>A command that makes another site the active one. Without <c>--yes</c> it prints its plan.</summary>
internal abstract class TakeoverCommand : SiteCommand
{
    private readonly Option<string> _to = new("--to") { Description = "The site.name to move to", Required = true };
    private readonly Option<bool> _yes = new("--yes") { Description = "Make the change; default: print the plan" };

    private readonly Option<string?> _timeout = new("--timeout")
    {
        Description = "How long to wait for the site; the change continues afterwards. Default 5m",
    };

    protected TakeoverCommand(string name, string description)
        : base(name, description) => Options.AddAll(_to, _yes, DryRun.Option(), _timeout, CommonOptions.Format());

    protected abstract string AuditAction { get; }

    protected sealed override async Task<int> RunAsync(ParseResult parsed, Context context, CancellationToken token)
    {
        string site = parsed.GetRequiredValue(_to);
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(token);
        timeout.CancelAfter(parsed.GetDuration(_timeout) ?? TimeSpan.FromMinutes(5));
        SiteSurvey survey = await context.Sites.SurveyAsync(token);
        SiteRecord record = survey.Record;
        if (record.Site == site && survey is { Record.Phase: SitePhase.Active, Leader.IsCurrent: false })
            throw new IOException(survey.DescribeSilence());

        if (record is { CanBeUndone: true } && record.Takeover!.FromSite == site)
        {
            Outcome back = new(record.Site, site, null, IsDone: false)
            {
                Warning = $"this undoes the switch to site '{record.Site}', which has served no client",
            };
            if (!parsed.IsConfirmed(_yes))
                return Print(back, parsed);
            if ((await ChangeAsync(parsed, context, site, timeout.Token)).Cluster == record.Takeover.FromCluster)
            {
                await OfflineAudit.RecordAsync(new(context.Store), AuditAction, $"to={site}", token);
                return Print(back with { IsDone = true }, parsed);
            }

            record = (survey = await context.Sites.SurveyAsync(token)).Record;
        }

        if (record.Site == site && record.Phase == SitePhase.Active
            && record.Takeover is null or { IsPlanned: true, AcceptsLoss: false })
        {
            return Print(await RecallSwitchAsync(context, record, token), parsed);
        }

        if (!parsed.IsConfirmed(_yes) && record.Site != site)
            return Print(await PlanAsync(parsed, context, survey, site, token), parsed);

        try
        {
            if (parsed.IsConfirmed(_yes))
                record = await ChangeAsync(parsed, context, site, timeout.Token);
        }
        catch (OperationCanceledException) when (timeout.IsCancellationRequested)
        {
            await Console.Error.WriteLineAsync(
                $"broker: site '{site}' is not active yet, and the change continues. Repeat the command to wait for "
                + "it, or see 'broker site status'.");
            token.ThrowIfCancellationRequested();
            return 1;
        }

        Takeover? takeover = record.Takeover;
        if (record.Number != survey.Record.Number)
            await OfflineAudit.RecordAsync(new(context.Store), AuditAction, $"to={site}", token);
        BackupPoint? point = takeover is null ? null : await context.Sites.ReadPointAsync(takeover, token);
        bool isSwitch = takeover is null or { IsPlanned: true, AcceptsLoss: false };
        string? doubt = isSwitch && point is not null && record.Phase != SitePhase.Promoting
            ? await new Comparisons(context.Store).FindLossAsync(point, TimeProvider.System, token)
            : null;
        Outcome done = new(takeover?.FromSite ?? site, site, point, IsDone: record.Phase != SitePhase.Promoting)
        {
            IsLossless = isSwitch && doubt is null,
            HasLease = survey.Record.Lease > TimeSpan.Zero || takeover is { IsPlanned: true },
            Doubt = doubt,
            Superseded = point is null ? []
                : await new SupersededPoints(new(context.Store)).ListAsync(point.Number, token),
            Review = survey.Standbys.Where(each => each.Name == site).Select(survey.Review).FirstOrDefault(),
        };
        return Print(done, parsed);
    }

    protected abstract Task<Outcome> PlanAsync(
        ParseResult parsed, Context context, SiteSurvey survey, string site, CancellationToken token);

    protected abstract Task<SiteRecord> ChangeAsync(
        ParseResult parsed, Context context, string site, CancellationToken token);

    /// <summary>An interrupted command is repeated for its result, which must not hide a loss.</summary>
    private static async Task<Outcome> RecallSwitchAsync(Context context, SiteRecord active, CancellationToken token) =>
        active.Takeover is { } last && await new SiteLog(context.Store).FindPointAsync(last, token) is { } point
        && await new Comparisons(context.Store).FindLossAsync(point, TimeProvider.System, token) is { } doubt
            ? new(last.FromSite, active.Site, point, IsDone: true)
            {
                IsLossless = false,
                HasLease = true,
                Doubt = doubt,
            }
            : new(active.Site, active.Site, null, IsDone: true);

    private static int Print(Outcome outcome, ParseResult parsed)
    {
        (ClusterImage image, BackupPoint? point) = (outcome.Point?.DecodeImage() ?? ClusterImage.Empty, outcome.Point);
        int aborted = point?.Partitions.Values.SelectMany(each => each.OpenProducers).Distinct().Count() ?? 0;
        string[] transient = [.. image.DeclaredQueues.Where(each => each.Kind.IsInMemory).Select(each => each.Name)];
        string[] warnings = [.. (outcome.Review?.Shortfalls ?? []).Prepend(outcome.Warning).OfType<string>()];
        string? inherited = outcome.Review?.Inherited is [_, ..] settings ? settings : null;
        JsonObject json = new()
        {
            ["from"] = outcome.From,
            ["to"] = outcome.To,
            ["isDone"] = outcome.IsDone,
            ["point"] = point?.Number,
            ["lostAfter"] = outcome.IsLossless ? null : point?.Carried.Values.Append(point.Time).Min(),
            ["abortedTransactions"] = aborted,
            ["transientQueues"] = transient.ToJson(),
            ["problem"] = outcome.Problem,
            ["needsConfirmation"] = outcome.Question,
            ["pinnedPoints"] = outcome.Superseded.Select(JsonNode (number) => number).ToJson(),
            ["warnings"] = warnings.ToJson(),
            ["inheritedSettings"] = inherited,
            ["unprovenBecause"] = outcome.Doubt,
            ["partitions"] = outcome.IsLossless || point is null ? null : EndsOf(point, image).ToJson(),
        };
        parsed.PrintResult(json,
        [
            point is null && outcome.IsDone ? $"Site '{outcome.To}' is already the active one."
            : outcome.IsDone ? $"Site '{outcome.To}' has taken over from '{outcome.From}' at point {point!.Number}."
            : $"Site '{outcome.To}' takes over from site '{outcome.From}'.",
            point is null ? null : new Block(() => PrintLosses(outcome, point, aborted, transient)),
            inherited is null
                ? null
                : $"  kept settings:     {inherited}; those of site '{outcome.To}' would delete more",
            .. warnings.Append(outcome.Question).OfType<string>().Select(warning => $"Warning: {warning}."),
            outcome.Problem is { } problem ? $"Cannot continue: {problem}."
            : outcome.IsDone ? null
            : $"Nothing was changed. To continue, {NextStep(outcome)}.",
        ]);
        return outcome.Problem is null ? 0 : 1;
    }

    private static string NextStep(Outcome outcome) => outcome.Question is null
        ? "repeat the command with --yes"
        : $"stop site '{outcome.From}', and repeat the command with --yes --old-site-stopped";

    private static void PrintLosses(Outcome outcome, BackupPoint point, int aborted, string[] transient)
    {
        Console.WriteLine(
            outcome.IsLossless && outcome.IsDone ? "  lost records:      none; the old brokers have checked their logs"
            : outcome.IsLossless ? "  lost records:      none with acks=all; the old brokers keep any others"
            : outcome.Doubt is { } doubt
                ? $"  lost records:      possibly some, because {doubt}. Those disks are kept; "
                    + "'broker site status' shows the next step"
            : $"  lost records:      those after {Text(point.Time)}; 'broker site rescue' exports them from the disks");
        if (!outcome.IsLossless && !point.Carried.IsEmpty)
        {
            Console.WriteLine($"  without a leader:  {CarriedCuts.Describe(point.DecodeImage(), point.Carried.Keys)}, "
                + $"lost after {Text(point.Carried.Values.Min())}");
        }

        if (outcome.Superseded is [_, ..] newer)
            Console.WriteLine($"  newer points:      {SupersededPoints.Describe(newer)}");
        Console.WriteLine($"  open transactions: {aborted} aborted");
        Console.WriteLine($"  transient queues:  {transient.Length} lost"
            + (transient.Length > 0 ? $": {string.Join(", ", transient.Take(10))}" : ""));
        if (outcome is { IsLossless: false, HasLease: false, Question: null })
        {
            Console.WriteLine($"If site '{outcome.From}' runs but cannot reach the store, it still accepts records. "
                + "Stop it, or keep clients away from it.");
        }
    }

    private static IEnumerable<JsonObject> EndsOf(BackupPoint point, ClusterImage image) => point.Partitions.Values
        .Select(backup => (Name: CarriedCuts.NameOf(image, backup.Id), End: backup.EndOffset))
        .Where(each => !InternalTopics.IsInternal(each.Name.Topic))
        .OrderBy(each => each.Name.Topic, StringComparer.Ordinal).ThenBy(each => each.Name.Partition)
        .Select(each => new JsonObject
        {
            ["topic"] = each.Name.Topic,
            ["partition"] = each.Name.Partition,
            ["endOffset"] = each.End.Value,
        });

    /// <param name="Point">Null if nothing changes, or no point exists.</param>
    protected sealed record Outcome(string From, string To, BackupPoint? Point, bool IsDone)
    {
        public bool IsLossless { get; init; } = true;

        public bool HasLease { get; init; }

        /// <summary>Why the comparisons of the old hosts do not show that a switch was lossless.</summary>
        public string? Doubt { get; init; }

        /// <summary>Null if the new site was not a standby when the command began.</summary>
        public SiteReview? Review { get; init; }

        /// <summary>What may delay a plan, or make it fail.</summary>
        public string? Warning { get; init; }

        /// <inheritdoc cref="OldSiteCheck.Question"/>
        public string? Question { get; init; }

        /// <summary>The <see cref="SupersededPoints"/> that the move pins.</summary>
        public long[] Superseded { get; init; } = [];

        /// <summary>What prevents a plan.</summary>
        public string? Problem { get; init; }
    }
}
