using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Commands.Access;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Model;
using Broker.Model.Acls;

namespace Broker.Cli.Commands.Apps;

/// <summary><c>broker app describe</c></summary>
internal sealed class DescribeAppCommand : ClientCommand
{
    private readonly Argument<string> _user = CredentialsCommand.NameArgument();
    private readonly Option<OutputFormat> _format = CommonOptions.Format();

    public DescribeAppCommand()
        : base("describe", "Show an application's ACLs, and the connections that still use an old password")
    {
        Arguments.Add(_user);
        Options.Add(_format);
    }

    protected override async Task RunAsync(BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        string user = parsed.GetRequiredValue(_user);
        RotationState state = await RotationState.ReadAsync(client, user, token);
        IReadOnlyList<AclBinding> acls = await client.Acls.ListAsync(new() { Principal = $"User:{user}" }, token);
        ExitCode = state.Unavailable is [] ? 0 : 1;
        if (parsed.GetValue(_format) == OutputFormat.Json)
        {
            Json.Print(state.AddTo(
                new JsonObject { ["user"] = user, ["acls"] = acls.Select(ListAclsCommand.JsonOf).ToJson() }));
            return;
        }

        ListAclsCommand.Print(acls, OutputFormat.Text);
        if (state.OldPasswords == 0)
            return;
        Console.WriteLine();
        Console.WriteLine($"An old password works until `{Shell.Command($"broker app rotate {user} --finish")}`.");
        state.PrintConnections("These connections still use it:");
    }
}
