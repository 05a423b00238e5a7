using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Model;
using Broker.Workflows.Migration;
using Broker.Workflows.Migration.Copying;

namespace Broker.Cli.Commands.Migration;

/// <summary><c>broker migrate copy --from SERVERS</c></summary>
internal sealed class CopyCommand : MigrateCommand
{
    private readonly Option<string?> _throttle =
        new("--throttle") { Description = "The most bytes per second, such as 50MiB" };

    private readonly Option<bool> _once = new("--until-caught-up")
    {
        Description = "Exit once the records that exist now are copied; the topics stay closed to writers",
    };

    private readonly Option<bool> _skipDeleted = new("--skip-deleted")
    {
        Description = "Continue after records that the source deleted before they were copied",
    };

    public CopyCommand()
        : base("copy", "Copy topics with their offsets, and follow the source until the cutover") =>
        Options.AddAll(_throttle, _once, _skipDeleted, DryRun.Option());

    protected override async Task<Result?> ExecuteAsync(ClusterPair clusters, ParseResult parsed)
    {
        TopicCopy copy = new(clusters)
        {
            Throttle = parsed.GetBytes(_throttle, minimum: 1024, maxGiB: 1024),
            SkipsDeleted = parsed.GetValue(_skipDeleted),
            EndsWhenCurrent = parsed.GetValue(_once),
        };
        if (parsed.IsDryRun())
        {
            bool isClear = await copy.CheckAsync();
            Findings findings = await TopicClaims.PreviewAsync(clusters);
            string names = string.Join(", ", (await clusters.TopicsAsync()).Select(each => each.Name));
            await StopsAtAsync($"copy these topics: {names}", check => Warn(check, findings));
            ExitCode = isClear && findings.Problems is [] ? 0 : FoundProblems;
            return null;
        }

        CopyResult result = await copy.RunAsync();
        ExitCode = result.Problems is [] ? 0 : FoundProblems;
        return new(
            new JsonObject
            {
                ["bytes"] = result.Bytes,
                ["copying"] = result.Copying,
                ["cutOver"] = result.CutOver,
                ["problems"] = result.Problems.ToJson(),
            },
            Block.Of("problem", result.Problems),
            $"Copied {ByteText.Of(result.Bytes)}. Topics that are cut over: {result.CutOver}; waiting for "
                + $"'broker migrate cutover': {result.Copying}; problems: {result.Problems.Length}.");
    }
}
