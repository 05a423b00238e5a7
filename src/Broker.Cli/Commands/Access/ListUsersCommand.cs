using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Client.Access;
using Broker.Model;
using Broker.Protocol.Admin.Access;

namespace Broker.Cli.Commands.Access;

/// <summary><c>broker user list</c></summary>
internal sealed class ListUsersCommand : ClientCommand
{
    private readonly Option<OutputFormat> _format = CommonOptions.Format();

    public ListUsersCommand()
        : base("list", "List users and their SCRAM credentials") => Options.Add(_format);

    protected override async Task RunAsync(BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        IReadOnlyList<UserCredential> credentials = await client.Users.ListAsync(token);
        PasswordStates states = await client.Rotations.DescribeAsync(token);
        foreach (Rotation each in states.Rotations)
        {
            await Console.Error.WriteLineAsync($"broker: an old password of '{each.User}' still works, until "
                + $"`{Shell.Command($"broker app rotate {each.User} --finish")}`");
        }

        (string User, string Mechanism, int? Iterations)[] users =
        [
            .. credentials.Select(each => (each.User, each.Mechanism, (int?)each.Iterations)),
            .. states.ConfiguredUsers.Select(user => (user, "configured", (int?)null)),
        ];
        if (parsed.GetValue(_format) == OutputFormat.Json)
        {
            Json.Print(users.Select(each => new JsonObject
            {
                ["user"] = each.User,
                ["mechanism"] = each.Mechanism,
                ["iterations"] = each.Iterations,
            }));
            return;
        }

        TextTable.Print(
            ["USER", "MECHANISM", "ITERATIONS"],
            users.Select(each => new[] { each.User, each.Mechanism, $"{each.Iterations}" }));
    }
}
