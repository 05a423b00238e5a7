using System.CommandLine;
using System.Globalization;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Protocol.Admin.Connections;

namespace Broker.Cli.Commands.Connections;

/// <summary><c>broker connection list</c></summary>
internal sealed class ListConnectionsCommand : ResultCommand
{
    private readonly Option<string?> _user = new("--user") { Description = "Only the connections of this user" };
    private readonly Option<string?> _client = new("--client") { Description = "Only those with this client id" };
    private readonly Option<int?> _broker = new("--broker") { Description = "Only those to the broker with this id" };
    private readonly Option<string?> _protocol = new("--protocol")
    {
        Description = "Only kafka, amqp-0-9-1, amqp (1.0) or http",
    };

    private readonly Option<string?> _search = new("--search")
    {
        Description = "Only those with this text in their user, client id, address, software or virtual host",
    };

    public ListConnectionsCommand()
        : base("list", "List the client connections of all brokers, by user and client id") =>
        Options.AddAll(_user, _client, _protocol, _broker, _search);

    public static JsonObject JsonOf(ConnectionDescription each) => new()
    {
        ["id"] = each.Id,
        ["broker"] = each.Broker,
        ["protocol"] = each.Protocol,
        ["listener"] = each.Listener,
        ["address"] = each.Address,
        ["principal"] = each.Principal,
        ["clientId"] = each.ClientId,
        ["software"] = each.Software,
        ["virtualHost"] = each.VirtualHost,
        ["connectedAt"] = each.ConnectedAt,
        ["ageMs"] = each.AgeMs,
        ["idleMs"] = each.IdleMs,
        ["requestsInFlight"] = each.RequestsInFlight,
        ["usesOldPassword"] = each.UsesOldPassword,
    };

    public static TextTable TableOf(IEnumerable<ConnectionDescription> connections) => new(
        ["ID", "USER", "CLIENT", "PROTOCOL", "ADDRESS", "AGE", "IDLE", "SOFTWARE"],
        connections.Select(string[] (each) =>
        [
            each.Id, each.Principal ?? "(authenticating)", each.ClientId is [_, ..] id ? id : "-", each.Protocol,
            each.Address, Seconds(each.AgeMs), Seconds(each.IdleMs), each.Software ?? "-",
        ]));

    /// <summary>Reads all pages. Also returns the brokers whose connections may be missing.</summary>
    public static async Task<(List<ConnectionDescription> All, SortedSet<int> Unavailable)> ReadAllAsync(
        BrokerClient client, ListConnectionsRequest request, CancellationToken token)
    {
        List<ConnectionDescription> all = [];
        SortedSet<int> unavailable = [];
        do
        {
            ConnectionPage page = await client.ClientConnections.ListAsync(request, token);
            all.AddRange(page.Items);
            unavailable.UnionWith(page.Unavailable);
            request = request with { After = page.Next };
        }
        while (request.After is not null);

        return (all, unavailable);
    }

    protected override async Task<Result?> ExecuteAsync(
        BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        ListConnectionsRequest request = new(
            parsed.GetValue(_search), parsed.GetValue(_user), parsed.GetValue(_client), parsed.GetValue(_protocol),
            parsed.GetValue(_broker));
        var (all, unavailable) = await ReadAllAsync(client, request, token);
        ExitCode = unavailable.Any() ? 1 : 0;
        return new(all.Select(JsonOf).ToJson(), TableOf(all))
        {
            Warnings = unavailable.Select(broker =>
                $"broker: connections to broker {broker} may be missing: it did not respond"),
        };
    }

    private static string Seconds(long ms) => string.Create(CultureInfo.InvariantCulture, $"{ms / 1000} s");
}
