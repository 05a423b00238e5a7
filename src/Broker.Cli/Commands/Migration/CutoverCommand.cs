using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Model;
using Broker.Workflows.Migration;
using Broker.Workflows.Migration.Copying;

namespace Broker.Cli.Commands.Migration;

/// <summary><c>broker migrate cutover --from SERVERS</c></summary>
internal sealed class CutoverCommand : MigrateCommand
{
    private readonly Option<bool> _plan = new("--plan", "--dry-run") { Description = "Only run the checks" };
    private readonly Option<string?> _quiet = new("--quiet-time")
    {
        Description = "How long the source must have had no write and no commit",
        DefaultValueFactory = _ => "5s",
    };

    private readonly Option<string?> _timeout = new("--timeout")
    {
        Description = "How long to wait for the copy to catch up",
        DefaultValueFactory = _ => "1m",
    };

    private readonly Option<string[]> _skipped = new("--skip-group")
    {
        Description = "Neither check nor move this group; may be repeated",
        Arity = ArgumentArity.OneOrMore,
    };

    private readonly Option<bool> _inexact = new("--allow-inexact")
    {
        Description = "Also move share groups that may then get finished records again",
    };

    private readonly Option<bool> _rewind = new("--rewind")
    {
        Description = "Also move groups that have already read further in the target",
    };

    private readonly Option<bool> _keepConfigs = new("--keep-target-configs")
    {
        Description = "Accept configs, quotas, users and ACLs that differ from the source's",
    };

    public CutoverCommand()
        : base("cutover", "Check that the clients have stopped, move the groups, and open the copied topics") =>
        Options.AddAll(_plan, _quiet, _timeout, _skipped, _inexact, _rewind, _keepConfigs);

    protected override async Task<Result?> ExecuteAsync(ClusterPair clusters, ParseResult parsed)
    {
        Cutover run = new(clusters)
        {
            QuietTime = parsed.GetDuration(_quiet, allowsZero: true)!.Value,
            Timeout = parsed.GetDuration(_timeout, allowsZero: true)!.Value,
            IsDryRun = parsed.GetValue(_plan),
            KeepsTargetConfigs = parsed.GetValue(_keepConfigs),
            Skipped = parsed.GetValue(_skipped) ?? [],
            AllowsInexact = parsed.GetValue(_inexact),
            Rewinds = parsed.GetValue(_rewind),
        };
        await run.RunAsync();
        HasChangedRules = !run.IsDryRun && run.Opened is not [];
        ExitCode = run.Findings.Problems is [] ? 0 : FoundProblems;
        return new(
            new JsonObject
            {
                ["dryRun"] = run.IsDryRun,
                ["opened"] = run.Opened.ToJson(),
                ["openedEarlier"] = run.OpenedEarlier.ToJson(),
                ["groups"] = run.Groups.Select(each => each.Listing.Id).ToJson(),
                ["problems"] = run.Findings.Problems.ToJson(),
                ["notes"] = run.Findings.Notes.ToJson(),
            },
            Block.Of("note", run.Findings.Notes),
            Block.Of("problem", run.Findings.Problems),
            run.OpenedEarlier is [] ? null
                : $"{CountText.Of(run.OpenedEarlier.Count, "topic was", "topics were")} cut over earlier.",
            run is { Opened: [], Groups: [] } ? "Nothing was changed."
                : $"{(run.IsDryRun ? "Would move" : "Moved")} {CountText.Of(run.Groups.Count, "group")}, and "
                    + $"{(run.IsDryRun ? "open" : "opened")} {CountText.Of(run.Opened.Count, "topic")}."
                    + (run.IsDryRun || ExitCode != 0 ? "" : " Start the clients on the target."));
    }
}
