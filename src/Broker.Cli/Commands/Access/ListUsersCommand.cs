using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Client.Access;
using Broker.Model;
using Broker.Protocol.Admin.Access;

namespace Broker.Cli.Commands.Access;

/// <summary><c>broker user list</c></summary>
internal sealed class ListUsersCommand()
    : ResultCommand("list", "List users and their SCRAM credentials")
{
    protected override async Task<Result?> ExecuteAsync(
        BrokerClient client, ParseResult parsed, CancellationToken token)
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
        JsonArray json = users.Select(each => new JsonObject
        {
            ["user"] = each.User,
            ["mechanism"] = each.Mechanism,
            ["iterations"] = each.Iterations,
        }).ToJson();
        return new(json, new TextTable(
            ["USER", "MECHANISM", "ITERATIONS"],
            users.Select(each => new[] { each.User, each.Mechanism, $"{each.Iterations}" })));
    }
}
