using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Client;

namespace Broker.Cli.Commands.Groups;

/// <summary><c>broker group delete GROUP</c></summary>
internal sealed class DeleteGroupCommand : ResultCommand
{
    private readonly Argument<string> _group = CommonOptions.Group();

    public DeleteGroupCommand()
        : base("delete", "Delete a group that has no members, with its committed offsets")
    {
        Arguments.Add(_group);
        Options.Add(DryRun.Option());
    }

    protected override async Task<Result?> ExecuteAsync(
        BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        string group = parsed.GetRequiredValue(_group);
        if (await StopsAtAsync(
            $"delete group '{group}' with its offsets",
            check => check.RequireEmptyGroupAsync(group)))
        {
            return null;
        }

        await client.Groups.DeleteAsync(group, token);
        return new(new JsonObject { ["deleted"] = group }, $"deleted group '{group}'");
    }
}
