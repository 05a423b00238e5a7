using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Protocol.Admin.Connections;

namespace Broker.Cli.Commands.Connections;

/// <summary><c>broker connection close ID</c></summary>
internal sealed class CloseConnectionCommand : ResultCommand
{
    private readonly Argument<string> _id = new("id") { Description = "An id from `broker connection list`" };
    private readonly Option<bool> _dryRun = new("--dry-run") { Description = "Only print the effects" };
    private readonly Option<bool> _force = new("--force")
    {
        Description = "Also close a connection that has exclusive queues, whose messages are then discarded",
    };

    public CloseConnectionCommand()
        : base("close", "Close one client connection; the client may connect again")
    {
        Arguments.Add(_id);
        Options.AddAll(_dryRun, _force);
    }

    protected override async Task<Result?> ExecuteAsync(
        BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        (string id, bool closes) = (parsed.GetRequiredValue(_id), !parsed.GetValue(_dryRun));
        ClosedConnection result =
            await client.ClientConnections.CloseAsync(id, !closes, parsed.GetValue(_force), token);
        JsonObject json = new()
        {
            ["closed"] = closes,
            ["connection"] = ListConnectionsCommand.JsonOf(result.Connection),
            ["effect"] = result.Effect,
            ["exclusiveQueues"] = result.ExclusiveQueues,
        };
        string queues = result.ExclusiveQueues > 0 ? $", deleting {result.ExclusiveQueues} queue(s)" : "";
        return new(
            json,
            ListConnectionsCommand.TableOf([result.Connection]),
            $"{(closes ? "closed" : "would close")} connection {id}{queues}. {result.Effect}");
    }
}
