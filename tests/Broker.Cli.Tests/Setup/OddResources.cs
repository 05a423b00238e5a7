using System.Text.Json;
using System.Text.Json.Nodes;
using Broker.Client;
using Broker.Client.Administration;
using Broker.Metadata;
using Broker.Model.Acls;
using Broker.Model.Quotas;
using Broker.Protocol.Admin.Exchanges;
using Xunit;

namespace Broker.Cli.Tests.Setup;

/// <summary>Creates resources with names and values that are special in YAML, JSON or a setup file.</summary>
internal sealed class OddResources(BrokerClient client, Random random, CancellationToken token)
{
    /// <summary>Stands for a user or quota whose name a setup file refuses or reads as the default.</summary>
    public const string Omitted = "omitted";

    /// <summary>These are also legal in a topic's name.</summary>
    private static readonly string[] Words =
    [
        "null", "Null", "true", "no", "on", "y", "007", "0x1F", "1e3", "1.0", "1_000", "-1", "-", "---", "...", ".",
        ".inf", ".nan", "2001-01-01", "_", "a", "1k", "5m", ".dlq", "amq.", "x-a",
    ];

    private static readonly string[] Pieces =
    [
        .. Words, "~", "<<", "=", "*", "&a", "*a", "!a", "!!str", "%", "@", "`", "```", "#", " #", ":", ": ", "- ",
        "? ", ",", "[", "]", "{", "}", "|", ">", "'", "''", "\"", "\\", "\\n", "${HOME}", "$$", "{{a}}", "/", "//",
        "/*", " ", "  ", "\t", "\n", "\r", "\r\n", "\0", "\u001a", "\u001b", "\u007f", "\u0085", "\u00a0", "\u00ad",
        "\u200b", "\u2028", "\u202e", "\ufeff", "\ufffd", "\uffff", "“", "’", "é", "e\u0301", "😀", "\U000E0041",
        "12:30", "User:", "Role:", "<default>", "subject:",
    ];

    private static readonly string[] Numbers =
        ["0", "-0.0", "1.0", "0.1", "1e20", "1e-7", "9007199254740993", "-9223372036854775808", "1e308"];

    private readonly List<string> _hosts = ["/"];
    private readonly HashSet<string> _accepted = [];

    /// <summary>Reads through the client, and so shares no mistake with an export.</summary>
    public static async Task<string[]> ListAsync(BrokerClient client, CancellationToken token)
    {
        TopologyDefinitions all = await client.Exchanges.ListAsync(token: token);
        List<string> found =
        [
            .. all.VirtualHosts.Select(each => $"vhost {each.Name}"),
            .. all.Exchanges.Select(each => $"{each with { Arguments = null }} {Text(each.Arguments)}"),
            .. all.Queues.Select(each => $"queue {(each.VirtualHost, each.Name)} {Text(each.Arguments)}"),
            .. all.Bindings.Select(each => $"{each with { Arguments = null }} {Text(each.Arguments)}"),
            .. all.Policies.Select(at => $"policy {(at.VirtualHost, at.Name, at.Pattern)} {Text(at.Definition)}"),
            .. (await client.Acls.ListAsync(null, token)).Select(each => $"{each} {each.Principal.Length}"),
            .. (await client.Users.ListAsync(token)).Select(each => each.User).Distinct().Select(user =>
                user.StartsWith("User:", StringComparison.Ordinal) || user.Any(char.IsControl) ? Omitted : user),
            .. (await client.Quotas.ListAsync(token)).Select(each =>
                each.Entity is { User: "*" or ['U', 's', 'e', 'r', ':', ..] } or { ClientId: "*" }
                    ? Omitted
                    : $"{each} {each.Entity.User?.Length}"),
            .. (await client.Teams.ListAsync(token)).Select(each => $"{each.Limits}"),
            .. (await client.Protections.ListAsync(token)).Select(each => $"{each.Protection}"),
            .. (await client.Admin.ListTopicsAsync(token)).Where(at => !at.IsInternal).Select(at => $"topic {at.Name}"),
        ];
        foreach (string id in await client.Configs.ListResourcesAsync(ConfigResourceType.Group, token))
        {
            found.AddRange(
                from config in await client.Configs.DescribeAsync(ConfigResourceType.Group, id, token)
                where config.Name is ShareConfigTable.DeliveryCountLimit or ShareConfigTable.DeadLetterTopic
                select $"group {id} {config.Name}={config.Value}");
        }

        return [.. found];

        static string Text(IReadOnlyDictionary<string, JsonElement>? table) =>
            string.Join(',', table?.Select(each => $"{each.Key}={each.Value.GetRawText()}") ?? []);
    }

    /// <summary>Tries each kind of resource once per round. The broker may refuse any of them.</summary>
    public async Task CreateAsync(int rounds)
    {
        for (int round = 0; round < rounds; round++)
        {
            (string host, string exchange, string queue) = (Text(255), Text(255), Text(255));
            if (await TryAsync("vhost", () => client.Exchanges.DeclareVirtualHostAsync(host, token: token)))
                _hosts.Add(host);
            host = _hosts[random.Next(_hosts.Count)];
            await TryAsync("topic", () => client.Admin.CreateTopicAsync(Word(), new() { Partitions = 1 }, token));
            await TryAsync("queue", () => client.Queues.CreateAsync(Word(), new() { Partitions = 1 }, token));
            await TryAsync("group", () => ConfigureGroupAsync(Text(5000)));
            await TryAsync("exchange", () => client.Exchanges.DeclareAsync(
                new(exchange, "headers", host, Arguments: Table()), token: token));
            await TryAsync("declared queue", () => client.Exchanges.DeclareQueueAsync(
                new(queue, host, Arguments: Table()), token: token));
            await TryAsync("binding", () => client.Exchanges.BindAsync(
                new(exchange, queue, BindingDefinition.Queue, Text(255), host, Table()), token: token));
            await TryAsync("policy", () => client.Exchanges.ChangePoliciesAsync(
                new([new(Text(255), Text(255), Table("dead-letter-exchange", Text(255)), host)], []), token));
            await TryAsync("user", () => client.Users.SetPasswordAsync(Text(255), "password", token: token));
            await TryAsync("quota", () => LimitAsync(new(Text(512), random.Next(2) == 0 ? null : Text(512))));
            await TryAsync("ACL", () => client.Acls.CreateAsync([Acl()], token));
            await TryAsync("role", () => client.Acls.CreateAsync([AclBinding.RoleMember(Text(99), Text(99))], token));
            await TryAsync("team", () => client.Teams.SetAsync(new(Word()) { MaxPartitions = 99 }, token));
            await TryAsync("protection", () =>
                client.Protections.AddAsync(new(Word(), random.Next(2) == 0), false, token));
        }

        Assert.Equal(14, _accepted.Count);
    }

    /// <summary>What chance would hardly find.</summary>
    public async Task CreateEdgeCasesAsync()
    {
        await LimitAsync(new("a client-id=b"));
        await LimitAsync(new("a", "b"));
        await LimitAsync(new("*"));
        await LimitAsync(new(QuotaEntity.Default));
        await LimitAsync(new("User:a", "*"));
        await client.Quotas.AlterAsync(
            new(Ip: "::1"), new Dictionary<string, double?> { [ClientQuota.ConnectionCreationRate] = 1e12 }, token);
        await client.Acls.CreateAsync(
            [
                new("User:a", AclOperation.Read, AclResourceType.Group, "b from ::1: Read on Group:Literal:c")
                    { Host = "::1" },
                new("User:a from ::1: Read on Group:Literal:b", AclOperation.Read, AclResourceType.Group, "c")
                    { Host = "::1" },
            ],
            token);
        await ConfigureGroupAsync(new string('g', 20_000));
        await TryAsync("group", () => ConfigureGroupAsync(new string('g', 70_000)));

        string nested = new string('[', 31) + "1" + new string(']', 31);
        Dictionary<string, JsonElement> deep = new() { ["deep"] = JsonElement.Parse(nested) };
        await client.Exchanges.DeclareAsync(new("deep", "direct", Arguments: deep), token: token);
    }

    private Task ConfigureGroupAsync(string group) => client.Configs.AlterAsync(
        ConfigResourceType.Group, group,
        new Dictionary<string, string?> { [ShareConfigTable.DeliveryCountLimit] = "7" }, token);

    private Task LimitAsync(QuotaEntity entity) => client.Quotas.AlterAsync(
        entity, new Dictionary<string, double?> { [ClientQuota.RequestPercentage] = 1 / random.NextDouble() }, token);

    private AclBinding Acl()
    {
        (AclResourceType type, string name) = random.Next(6) switch
        {
            0 => (AclResourceType.Topic, Word()),
            1 => (AclResourceType.Topic, AclBinding.SubjectPrefix + Text(1000)),
            2 => (AclResourceType.Topic, AclBinding.ExchangePrefix + Text(1000)),
            3 => (AclResourceType.Topic, AclBinding.VirtualHostPrefix + Text(1000)),
            4 => (AclResourceType.Group, Text(1024)),
            _ => (AclResourceType.TransactionalId, Text(1024)),
        };
        return new($"User:{Text(1019)}", AclOperation.Describe, type, name)
        {
            PatternType = random.Next(3) == 0 ? AclPatternType.Prefixed : AclPatternType.Literal,
        };
    }

    private async Task<bool> TryAsync(string kind, Func<Task> create)
    {
        try
        {
            await create();
            _accepted.Add(kind);
            return true;
        }
        catch (Exception e) when (e is RequestException or ArgumentException)
        {
            return false;
        }
    }

    private string Word() => Join(Words, 249);

    private string Text(int longest) => Join(Pieces, longest);

    private string Join(string[] pieces, int longest)
    {
        string text = string.Concat(random.GetItems(pieces, random.Next(1, 4)));
        return random.Next(12) == 0 ? text.PadRight(longest, pieces == Words || random.Next(2) == 0 ? 'x' : ' ') : text;
    }

    private Dictionary<string, JsonElement> Table() => Table(Text(255), Value(depth: 2));

    private static Dictionary<string, JsonElement> Table(string key, JsonNode? value) =>
        new() { [key] = JsonElement.Parse(value?.ToJsonString() ?? "null") };

    private JsonNode? Value(int depth) => random.Next(depth == 0 ? 5 : 8) switch
    {
        0 => JsonNode.Parse(Numbers[random.Next(Numbers.Length)]),
        1 => JsonNode.Parse(random.GetItems(["null", "true", "[]", "{}", "\"\""], 1)[0]),
        < 5 => Text(2000),
        5 => new JsonObject { [Text(255)] = Value(depth - 1) },
        _ => new JsonArray(Value(depth - 1), Value(depth - 1)),
    };
}
