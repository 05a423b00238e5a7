using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Model;
using Broker.Protocol;
using Broker.Workflows.Migration;
using Broker.Workflows.Migration.Copying;

namespace Broker.Cli.Commands.Migration;

/// <summary><c>broker migrate cancel</c></summary>
internal sealed class CancelCopyCommand : ResultCommand
{
    private readonly Option<string[]> _prefixes = MigrateCommand.PrefixOption();
    private readonly Option<string[]> _excluded = MigrateCommand.ExcludeOption();
    private readonly Option<bool> _keep = new("--keep-data")
    {
        Description = "Open the topics with the records that they have, instead of deleting them",
    };

    private readonly Option<bool> _yes = new("--yes") { Description = "Cancel. Without it, list the topics" };

    public CancelCopyCommand()
        : base("cancel", "Delete the copied topics that are not cut over") =>
        Options.AddAll(_prefixes, _excluded, _keep, _yes, DryRun.Option());

    protected override async Task<Result?> ExecuteAsync(
        BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        TopicSelection selection = new(parsed.GetValue(_prefixes) ?? [], parsed.GetValue(_excluded) ?? []);
        (bool keeps, bool isConfirmed) = (parsed.GetValue(_keep), parsed.IsConfirmed(_yes));
        CopyCancellation run = new(client, selection, token) { KeepsData = keeps, IsDryRun = !isConfirmed };
        (string[] done, string[] problems) = await run.RunAsync();
        ExitCode = problems is [] ? 0 : MigrateCommand.FoundProblems;
        string count = CountText.Of(done.Length, "topic");
        return new(
            new JsonObject { ["dryRun"] = !isConfirmed, ["topics"] = done.ToJson(), ["problems"] = problems.ToJson() },
            [
                .. done,
                Block.Of("problem", problems),
                done is [] && problems is [] ? "No selected topic is being copied."
                    : isConfirmed ? $"{(keeps ? "Opened" : "Deleted")} {count}."
                    : $"To {(keeps ? "open" : "delete")} {count} in the target, add --yes.",
            ]);
    }
}
