using System.CommandLine;
using Broker.Client;

namespace Broker.Cli.Commands.Groups;

/// <summary><c>broker group delete GROUP</c></summary>
internal sealed class DeleteGroupCommand : ClientCommand
{
    private readonly Argument<string> _group = CommonOptions.Group();

    public DeleteGroupCommand()
        : base("delete", "Delete a group that has no members, with its committed offsets")
    {
        Arguments.Add(_group);
        Options.AddAll(CommonOptions.Format(), DryRun.Option());
    }

    protected override async Task RunAsync(BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        string group = parsed.GetRequiredValue(_group);
        if (await StopsAtAsync(
            $"delete group '{group}' with its offsets",
            check => check.RequireEmptyGroupAsync(group)))
        {
            return;
        }

        await client.Groups.DeleteAsync(group, token);
        parsed.PrintResult(new() { ["deleted"] = group }, $"deleted group '{group}'");
    }
}
