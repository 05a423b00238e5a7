using System.Text.Json;
using System.Text.RegularExpressions;
using Broker.Cli.Commands.Perf;

namespace Broker.Cli.Tests.Contracts;

/// <summary>The values of JSON fields that the CLI only passes on, from the code that produces them.</summary>
internal static class RemoteValues
{
    private static readonly (string Field, string[] Values)[] Table =
    [
        (@"trace .*\.groups\[]\.state",
            ["passed", "not-reached", "waiting", "delayed", "locked", "in-transaction", "dead-lettering", "finished",
                "unknown"]),
        (@"trace .*\.deadLetter\.state", ["waiting", "handled", "redriven", "skipped", "routed", "unknown"]),
        (@"trace .*\.deadLetter\.reason", ["rejected", "delivery-limit", "expired", "overflow", "handler-failed"]),
        (@"cluster raft \.replicas\[]\.role", CamelCase("Broker.Raft", "RaftRole")),
        (@"cluster raft \.replicas\[]\.state", CamelCase("Broker.Raft", "ProgressState")),
        (@"cluster raft \.elections\[]\.reason", [.. CamelCase("Broker.Raft", "CampaignReason").Except(["none"])]),
        (@"cluster balancer .*\.reason",
            [.. Names("Broker.Model", "MoveReason").Select(name => name.ToLowerInvariant())]),
        (@"cluster health .*\.condition",
            Literals("src", @"(?:\b(?:Add|AddOwn|Warn|Hidden)\(|Condition = )\s*""([a-z_]+)""", "Severity")),
        (@"cluster health .*\.resources\[]\.type",
            Literals("src/Broker.Server/Health", @"const string \w+ = ""([a-z-]+)""", inFilesWith: "record Affected")),
        (@"cluster health .*\.state",
            Literals("src/Broker.Server/Admin/Checks", @"[?:] \(""(\w+)"", ", inFilesWith: "Diagnosis")),
        (@"group .*\.state",
            [.. Names("Broker.Server", "GroupState"), .. Names("Broker.Server", "ConsumerGroupState")]),
        (@"transaction .*\.state", Names("Broker.Server", "TransactionStatus")),
        (@"queue .*\.state", Literals("src/Broker.Server/Groups/Share", @"(?<=string State => .*)""(\w+)""")),
        (@"group list .*\.type",
            Literals("src/Broker.Server/Groups", @"const string (?:Classic|Consumer|Type) = ""(\w+)""")),
        (@"exchange publish .*\.type", ["queue", "topic", "delay"]),
        (@"connection .*\.protocol", ["kafka", "amqp-0-9-1", "amqp", "http"]),
        (@"(exchange (?!publish)|vhost ).*\.type", [.. Metadata.Exchanges.ExchangeDeclaration.Types]),
        (@"log dump \.entry\.kind", Names("Broker.Storage", "EntryKind")),
        (@"user list .*\.mechanism", Literals("src/Broker.Protocol/Security", @"""(SCRAM-SHA-\d+)""")),
        (@"site (switch|failover) \.warning",
        [
            .. Literals("src/Broker.Tiering/Sites", @"\$""(site [^""]* lowered to that)""")
                .Select(text => Regex.Replace(text, @"\{[\w.]+}", "{}")),
        ]),
        (@"perf .* \.mode", [.. PerfCommand.Group().Subcommands.Select(command => command.Name)]),
        (@"chaos .* \.findings\[]\.name", Literals("src/Broker.Chaos/Checkers", @"string Name => ""([\w-]+)""")),
    ];

    /// <summary>Whether the field's name says that it is one of a fixed set of strings.</summary>
    public static bool IsEnumerated(string path) =>
        Regex.IsMatch(path, @"\.(state|status|role|type|kind|mode|condition|mechanism)$");

    public static IEnumerable<string> Of(string command, string path) =>
        Table.Where(row => Regex.IsMatch($"{command} {path}", $"^{row.Field}$")).SelectMany(row => row.Values);

    private static string[] Names(string assembly, string type) => Enum.GetNames(
        System.Reflection.Assembly.Load(assembly).GetTypes().Single(each => each.IsEnum && each.Name == type));

    private static string[] CamelCase(string assembly, string type) =>
        [.. Names(assembly, type).Select(JsonNamingPolicy.CamelCase.ConvertName)];

    private static string[] Literals(string folder, string pattern, string inFilesWith = "") =>
    [
        .. from text in Checkout.Sources(folder).Select(Checkout.Read)
           where text.Contains(inFilesWith, StringComparison.Ordinal)
           from match in Regex.Matches(text, pattern)
           select match.Groups[1].Value,
    ];
}
