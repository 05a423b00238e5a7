using System.Text;
using System.Text.Json.Nodes;
using RabbitMQ.Client;
using RabbitMQ.Client.Exceptions;
using Xunit;

namespace Broker.Interop.Tests.Rabbit.Management;

/// <summary>
/// Sends a seeded sequence of valid and invalid management calls in a virtual host of its own, and then fills and
/// drains each queue. Two servers that behave alike give the same transcript.
/// </summary>
internal sealed class RandomManagement(int seed, ManagedServer server)
{
    private static readonly string[] Queues = ["a", "ab", "b.1", "c%2F%20d"];
    private static readonly string[] Exchanges = ["ax", "b.x", "amq.fanout"];
    private static readonly string[] Patterns = ["", ".*", "^a", "b", @"^b\\.", "^(?!a).*", "^a$|x$", "("];
    private static readonly string[] Targets = ["all", "all", "queues", "classic_queues", "quorum_queues", "exchanges"];
    private static readonly string[] Arguments =
        ["", "", "'x-max-length':3", "'x-max-length':3,'x-overflow':'drop-head'", "'x-message-ttl':-1"];

    private static readonly string[] Limits =
        ["'max-length':2", "'max-length':4", "'message-ttl':900000", "'expires':900000", "'delivery-limit':5"];

    private static readonly string[] Keys =
    [
        .. Limits, "'overflow':'reject-publish'", "'queue-mode':'lazy'", "'alternate-exchange':'amq.fanout'",
        "'dead-letter-exchange':'amq.headers'", "'dead-letter-strategy':'at-most-once'", "'max-length':'x'", "'no':1",
    ];

    private readonly Random _random = new(seed);
    private readonly string _host = $"v{seed}";

    public List<string> Transcript { get; } = [];

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public async Task RunAsync(int steps)
    {
        await CallAsync($"PUT vhosts/{_host}");
        for (int i = 0; i < steps; i++)
            await StepAsync(_random.Next(i < 8 ? 6 : 24));
        await CallAsync($"GET definitions/{_host}", shown: "policies parameters queues exchanges bindings");
        await using (IConnection connection = await server.ConnectAsync(_host))
        {
            foreach (JsonNode? queue in (await server.OkAsync($"GET queues/{_host}?sort=name")).AsArray())
                await FillAsync(connection, (string)queue!["name"]!, (string)queue["type"]! == "quorum");
        }

        await CallAsync($"DELETE vhosts/{_host}");
        await CallAsync($"GET queues/{_host}");
    }

    /// <summary>
    /// With sorted keys and items. RabbitMQ writes a missing policy in several ways, has an exchange for tracing, and
    /// names a policy for the default exchange, on which none has an effect.
    /// </summary>
    private static string Show(JsonNode? json) => json switch
    {
        JsonObject members when $"{members["name"]}{members["type"]}" == "direct" => "default",
        JsonObject members => Join(members.Where(at => !at.Key.EndsWith("policy") || $"{at.Value}" != "")
            .Select(at => $"{at.Key}:{Show(at.Value)}")),
        JsonArray items => Join(items.Select(Show).Where(item => !item.Contains("amq.rabbitmq.trace"))),
        _ => $"{json}",
    };

    private static string Join(IEnumerable<string> parts) => $"({string.Join(',', parts.Order())})";

    private Task StepAsync(int kind)
    {
        (string queue, string exchange) = ($"{_host}/{Pick(Queues)}", $"{_host}/{Pick(Exchanges)}");
        string policy = $"{(kind is 9 or 10 or 12 ? "operator-" : "")}policies/{_host}/p{_random.Next(4)}";
        string binding = $"bindings/{_host}/e/{Pick(Exchanges)}/q/{Pick(Queues)}";
        string arguments = $"{Pick(Arguments)},{Pick("", "'x-queue-type':'quorum'")}".Trim(',');
        IEnumerable<string> keys = _random.GetItems(kind == 9 ? Limits : Keys, _random.Next(1, 3));
        return kind switch
        {
            < 4 => CallAsync($"PUT queues/{queue}", $"{{'durable':true,'arguments':{{{arguments}}}}}"),
            < 6 => CallAsync($"PUT exchanges/{exchange}", $"{{'type':'{Pick("fanout", "topic", "no")}'}}"),

            // RabbitMQ does not define which of two policies with one priority applies.
            < 11 => CallAsync(
                $"PUT {policy}",
                $"{{'pattern':'{Pick(Patterns)}','apply-to':'{Pick(Targets)}','priority':{policy[^1]},"
                + $"'definition':{{{string.Join(',', keys.DistinctBy(key => key.Split(':')[0]))}}}}}"),
            < 13 => CallAsync($"DELETE {policy}"),
            13 => CallAsync($"DELETE {Pick($"queues/{queue}", $"exchanges/{exchange}?if-unused=true")}"),
            < 16 => CallAsync($"POST {binding}", $"{{'routing_key':'{Pick("", "k", "a b~")}'}}"),
            16 => CallAsync($"DELETE {binding}/{Pick("~", "k", "a%2Bb%257E")}"),
            17 => CallAsync(
                $"GET {Pick($"bindings/{_host}", binding, $"exchanges/{exchange}/bindings/source")}", shown: ""),
            18 => CallAsync($"GET {Pick("policies", "operator-policies")}/{_host}", shown: ""),
            19 => CallAsync($"GET exchanges/{_host}?columns=name,type,durable,arguments,policy", shown: ""),
            20 => CallAsync(
                $"GET exchanges/{_host}?page={Pick(0, 1, 2, 9)}&page_size={Pick(2, 501)}&name={Pick("d", "X")}"
                + "&sort=name&columns=name",
                shown: "items item_count filtered_count page page_count page_size"),
            _ => CallAsync(
                $"GET queues/{_host}?disable_stats=true"
                + "&columns=name,type,arguments,policy,operator_policy,effective_policy_definition",
                shown: ""),
        };
    }

    private T Pick<T>(params T[] choices) => choices[_random.Next(choices.Length)];

    /// <param name="shown">The members of the response to compare, separated by spaces; empty for all.</param>
    private async Task CallAsync(string call, string? body = null, string? shown = null)
    {
        (int status, JsonNode? response) = await server.SendAsync(call, body);
        string details = status >= 400 ? $"{response?["error"]}"
            : shown is null ? ""
            : shown == "" ? Show(response)
            : string.Join(' ', shown.Split(' ').Select(key => Show(response![key])));
        Transcript.Add($"{call} {body}: {status} {details}");
    }

    private async Task FillAsync(IConnection connection, string queue, bool isQuorum)
    {
        await using IChannel channel = await connection.CreateChannelAsync(new(true, true), Token);
        (bool refuses, string kept) = (false, "");
        for (int i = 0; i < 8; i++)
        {
            refuses |= await Record.ExceptionAsync(async () =>
                await channel.BasicPublishAsync("", queue, Encoding.UTF8.GetBytes($"{i}"), Token)) is PublishException;
        }

        while (await channel.BasicGetAsync(queue, autoAck: true, Token) is { } message)
            kept += Encoding.UTF8.GetString(message.Body.Span);

        // RabbitMQ's quorum queue exceeds its limit before it refuses.
        Transcript.Add($"{queue} refuses: {refuses}, keeps {(refuses && isQuorum ? kept[..2] : kept)}");
    }
}
