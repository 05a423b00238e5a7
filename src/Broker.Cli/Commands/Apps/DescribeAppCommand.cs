using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Commands.Access;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Model;
using Broker.Model.Acls;

namespace Broker.Cli.Commands.Apps;

/// <summary><c>broker app describe</c></summary>
internal sealed class DescribeAppCommand : ResultCommand
{
    private readonly Argument<string> _user = CredentialsCommand.NameArgument();

    public DescribeAppCommand()
        : base("describe", "Show an application's ACLs, and the connections that still use an old password")
    {
        Arguments.Add(_user);
    }

    protected override async Task<Result?> ExecuteAsync(
        BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        string user = parsed.GetRequiredValue(_user);
        RotationState state = await RotationState.ReadAsync(client, user, token);
        IReadOnlyList<AclBinding> acls = await client.Acls.ListAsync(new() { Principal = $"User:{user}" }, token);
        ExitCode = state.Unavailable is [] ? 0 : 1;
        JsonObject json = new() { ["user"] = user, ["acls"] = acls.Select(ListAclsCommand.JsonOf).ToJson() };
        Block[] rotation =
        [
            "",
            $"An old password works until `{Shell.Command($"broker app rotate {user} --finish")}`.",
            new(() => state.PrintConnections("These connections still use it:")),
        ];
        return new(state.AddTo(json),
            [.. ListAclsCommand.ResultOf(acls).Text, .. state.OldPasswords > 0 ? rotation : []]);
    }
}
