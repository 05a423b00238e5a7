using System.Collections.Concurrent;
using System.Reflection;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Broker.Chaos.Clusters;
using Broker.Chaos.Harness;
using Broker.Chaos.Harness.Production;
using Broker.Client;
using Broker.Protocol;
using Broker.Protocol.Admin;
using Xunit;

namespace Broker.Chaos.Tests.Production.Admin;

/// <summary>Compares what the scenarios ran with what the product offers. Anything new is required.</summary>
internal sealed class AdminCoverage
{
    /// <summary>These work on files or the store, or start their own brokers, and never log in.</summary>
    private const string OfflineCommands =
        "^(backup (prune|verify)|chaos|completion|config|deploy (prepare|install)|dev|log|recover|remote-storage"
        + "|restore|runbook|serve|site|tls)( |$)";

    private const string ReadingCommands =
        " (list|describe|get|check|status|preview|features|raft|reassignments|restores|health|can-stop)$";

    private const string RecordCommands = "^(produce|consume|queue consume|perf .*|migrate messages)$";

    /// <summary>Producers and consumers use these. The workloads of the soak run cover them.</summary>
    private static readonly ApiKey[] RecordApis =
    [
        ApiKey.Produce, ApiKey.Fetch, ApiKey.OffsetForLeaderEpoch, ApiKey.JoinGroup, ApiKey.SyncGroup, ApiKey.Heartbeat,
        ApiKey.LeaveGroup, ApiKey.AddPartitionsToTxn, ApiKey.AddOffsetsToTxn, ApiKey.TxnOffsetCommit, ApiKey.EndTxn,
        ApiKey.ShareGroupHeartbeat, ApiKey.ShareFetch, ApiKey.ShareAcknowledge,
    ];

    private readonly ConcurrentBag<(string Call, string? User)> _ran = [];
    private readonly List<string> _routes = [];

    /// <param name="call">Such as <c>broker topic create t</c> or <c>DELETE topics/t</c>.</param>
    /// <param name="user">The user who made this call and no other.</param>
    public void Add(string call, ClientOptions? user = null) => _ran.Add((call, user?.Sasl!.Username));

    /// <summary>Requires each route of the broker's OpenAPI document that changes something.</summary>
    public async Task RequireRoutesAsync(ProductionCluster profile, CancellationToken token)
    {
        using HttpClient http = profile.Http(profile.Cluster[1], profile.Connection);
        JsonNode document = JsonNode.Parse(await http.GetStringAsync("openapi.json", token))!;
        _routes.AddRange(
            from path in document["paths"]!.AsObject()
            where path.Key.StartsWith("/api/v1/", StringComparison.Ordinal)
            from method in path.Value!.AsObject()
            where method.Key is "post" or "put" or "patch" or "delete"
            select $"{method.Key.ToUpperInvariant()} {path.Key["/api/v1/".Length..]}");
        Assert.NotEmpty(_routes);
    }

    /// <summary>Adds the Kafka APIs that the running brokers have served.</summary>
    public async Task AddServedApisAsync(NodeCluster cluster, CancellationToken token)
    {
        using HttpClient http = cluster.CreateHttpClient(TimeSpan.FromMinutes(1));
        foreach (Node node in cluster.Nodes.Where(node => node.IsRunning))
        {
            string text = await http.GetStringAsync(cluster.UrlOf(node.Addresses.Http, "metrics"), token);
            foreach (Match served in Regex.Matches(text, """request_duration_seconds_count\{.*api="(\w+)".*\} [1-9]"""))
                Add($"API {Enum.Parse<ApiKey>(served.Groups[1].Value)}");
        }
    }

    public IEnumerable<string> Missing() => Required().Where(required => !UsersOf(required).Any());

    /// <summary>The calls that change something, but for which no broker has logged a change by the caller.</summary>
    public IEnumerable<string> Unaudited(NodeCluster cluster)
    {
        Match[] changes =
        [
            .. cluster.Nodes.SelectMany(node => Regex.Matches(
                File.ReadAllText(node.LogFile), """changed principal="User:([^"]+)" \S+ action="(\w+)" """)),
        ];
        return from required in Required()
               where !AuditRules.IsExempt(required)
               let action = AuditRules.ActionOf(required)
               let users = UsersOf(required).ToHashSet()
               where !changes.Any(line => users.Contains(line.Groups[1].Value) || line.Groups[2].Value == action)
               select required;
    }

    private IEnumerable<string?> UsersOf(string required)
    {
        Regex pattern = new($"^{Regex.Replace(required, @"\{\w+\}", "[^/]+")}($|[ ?])");
        return _ran.Where(each => pattern.IsMatch(each.Call)).Select(each => each.User);
    }

    private IEnumerable<string> Required() => Operations().Concat(Apis()).Concat(Commands()).Concat(_routes);

    private static IEnumerable<string> Operations() =>
        from type in typeof(QueueOperations).Assembly.GetTypes()
        from property in type.GetProperties(BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Static)
        where property.PropertyType.Name == typeof(AdminOperation<,>).Name
        select $"operation {property.PropertyType.GetProperty("Name")!.GetValue(property.GetValue(null))}";

    private static IEnumerable<string> Apis() =>
        ApiCatalogue.All.Select(api => api.Key).Except(RecordApis).Select(key => $"API {key}");

    private static IEnumerable<string> Commands()
    {
        // The Cli suite keeps this page equal to the code.
        string page = File.ReadAllText(Path.Combine(Tree.Root, "docs", "reference", "commands.md"));
        string[] all = [.. Regex.Matches(page, "(?m)^#+ broker (.+)$").Select(heading => heading.Groups[1].Value)];
        Assert.NotEmpty(all);
        return from command in all
               where !all.Any(other => other.StartsWith($"{command} ", StringComparison.Ordinal))
               where !Regex.IsMatch(command, $"{OfflineCommands}|{ReadingCommands}|{RecordCommands}")
               select $"broker {command}";
    }
}
