using System.Text.Json.Nodes;
using Broker.Cli.Commands.Connections;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Protocol;
using Broker.Protocol.Admin.Connections;

namespace Broker.Cli.Commands.Apps;

/// <summary>A user's old passwords that still work, and the connections that logged in with them.</summary>
/// <param name="Unavailable">The brokers whose connections may be missing.</param>
internal sealed record RotationState(int OldPasswords, ConnectionDescription[] Connections, int[] Unavailable)
{
    /// <exception cref="RequestException">The user does not exist.</exception>
    public static async Task<RotationState> ReadAsync(BrokerClient client, string user, CancellationToken token)
    {
        AppUser found = await AppUser.ReadAsync(client, user, token);
        if (!found.Exists)
        {
            throw new RequestException(
                ErrorCode.ResourceNotFound, $"there is no user '{user}'", "`broker user list` shows the users");
        }

        if (found.OldPasswords == 0)
            return new(0, [], []);
        var (all, unavailable) = await ListConnectionsCommand.ReadAllAsync(client, new(User: $"User:{user}"), token);
        return new(found.OldPasswords, [.. all.Where(each => each.UsesOldPassword)], [.. unavailable]);
    }

    public JsonObject AddTo(JsonObject result)
    {
        result["oldPasswords"] = OldPasswords;
        result["oldPasswordConnections"] = Connections.Select(ListConnectionsCommand.JsonOf).ToJson();
        result["unavailableBrokers"] = Unavailable.ToJson();
        return result;
    }

    /// <param name="title">Stands above the connections.</param>
    public void PrintConnections(string title)
    {
        if (Connections is [_, ..])
        {
            Console.WriteLine(title);
            ListConnectionsCommand.TableOf(Connections).Write();
        }
        else if (Unavailable is [])
        {
            Console.WriteLine("No open connection uses an old password.");
        }

        foreach (int broker in Unavailable)
            Console.WriteLine($"Broker {broker} did not respond, so its connections are unknown.");
    }
}
