using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Migration;
using Broker.Cli.Migration.Copying;
using Broker.Cli.Output;
using Broker.Cli.Setup;
using Broker.Client;
using Broker.Client.Administration;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Admin.Copying;
using Broker.Protocol.Messages;

namespace Broker.Cli.Commands.Migration;

/// <summary><c>broker migrate cancel</c>. It needs no source, which may be gone.</summary>
internal sealed class CancelCopyCommand : ClientCommand
{
    private readonly Option<string[]> _prefixes = MigrateCommand.PrefixOption();
    private readonly Option<string[]> _excluded = MigrateCommand.ExcludeOption();
    private readonly Option<bool> _keep = new("--keep-data")
    {
        Description = "Open the topics with the records that they have, instead of deleting them",
    };

    private readonly Option<bool> _yes = new("--yes") { Description = "Cancel. Without it, list the topics" };
    private readonly Option<OutputFormat> _format = CommonOptions.Format();

    public CancelCopyCommand()
        : base("cancel", "Delete the copied topics that are not cut over") =>
        Options.AddAll(_prefixes, _excluded, _keep, _yes, DryRun.Option(), _format);

    protected override async Task RunAsync(BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        TopicSelection selection = new(parsed.GetValue(_prefixes) ?? [], parsed.GetValue(_excluded) ?? []);
        (bool keeps, bool isConfirmed) = (parsed.GetValue(_keep), parsed.IsConfirmed(_yes));
        CopyRequests requests = new(client, token);
        CopyState[] copies =
        [
            .. (await requests.ListAsync()).Values
                .Where(each => each.CutoverEnd is null && selection.Includes(each.Topic))
                .OrderBy(each => each.Topic, StringComparer.Ordinal),
        ];
        Dictionary<string, string> refusals = !isConfirmed ? []
            : keeps ? await requests.ChangeAsync(CopyAction.Release, copies)
            : await DeleteAsync(client, requests, copies, token);
        string[] done = [.. copies.Select(each => each.Topic).Except(refusals.Keys)];
        string[] problems = [.. refusals.Select(each => $"topic '{each.Key}': {each.Value}")];
        ExitCode = problems is [] ? 0 : MigrateCommand.FoundProblems;
        if (parsed.GetValue(_format) == OutputFormat.Json)
        {
            Json.Print(new JsonObject
            {
                ["dryRun"] = !isConfirmed,
                ["topics"] = done.ToJson(),
                ["problems"] = problems.ToJson(),
            });
            return;
        }

        Array.ForEach(done, Console.WriteLine);
        MigrateCommand.Print("problem", problems);
        string count = CountText.Of(done.Length, "topic");
        Console.WriteLine(copies is [] ? "No selected topic is being copied."
            : isConfirmed ? $"{(keeps ? "Opened" : "Deleted")} {count}."
            : $"To {(keeps ? "open" : "delete")} {count} in the target, add --yes.");
    }

    // By id, so that no topic is deleted that has replaced a copy. No cutover can follow the first step.
    private static async Task<Dictionary<string, string>> DeleteAsync(
        BrokerClient client, CopyRequests requests, CopyState[] copies, CancellationToken token)
    {
        Dictionary<string, string> refusals = await requests.ChangeAsync(CopyAction.Abandon, copies);
        copies = Array.FindAll(copies, each => !refusals.ContainsKey(each.Topic));
        foreach (CopyState[] chunk in copies.Chunk(ClusterState.BatchSize))
        {
            DeleteTopicsRequest request = new() { TimeoutMs = 20_000 };
            foreach (CopyState copy in chunk)
                request.Topics.Add(new() { Name = null, TopicId = new(copy.Id) });
            DeleteTopicsResponse response = await client.SendToControllerAsync(request, token);
            foreach ((CopyState copy, var result) in chunk.Zip(response.Responses))
            {
                if (result.ErrorCode is not (ErrorCode.None or ErrorCode.UnknownTopicId))
                    refusals[copy.Topic] = result.ErrorMessage ?? ErrorText.MessageFor(result.ErrorCode);
            }
        }

        await requests.ChangeAsync(CopyAction.Resume, copies.Where(each => refusals.ContainsKey(each.Topic)));
        return refusals;
    }
}
