using Broker.Client;
using Broker.Protocol.Admin.Access;
using Broker.Testing;
using Broker.Workflows.Setup;
using Broker.Workflows.Setup.Exporting;
using Xunit;
using static Broker.Cli.Tests.Setup.SetupRuns;

namespace Broker.Cli.Tests.Setup;

[Trait("Tier", "Default")]
public sealed class PartialExportTests
{
    private const string Resources = """
        topics: [{name: a.t}, {name: a.secret}, {name: b.t}]
        queues: [{name: a.q}, {name: b.q}]
        groups: [{name: a.g, configs: {share.record.ttl.ms: 1h}}, {name: b.g, configs: {share.record.ttl.ms: 1h}}]
        vhosts: [{name: v}, {name: w}]
        exchanges: [{name: x}, {name: x, vhost: v}, {name: x, vhost: w}]
        declaredQueues: [{name: d, vhost: v}, {name: d, vhost: w}]
        bindings: [{source: x, vhost: v, queue: d}, {source: x, vhost: w, queue: d}, {source: x, topic: b.t}]
        policies: [{name: p, vhost: v, pattern: ^d, definition: {max-length: 9}}, {name: p, vhost: w, pattern: ^z}]
        teams: [{prefix: a.}, {prefix: b.}]
        protections: [{name: b.kept}]
        quotas: [{user: b.app, producer_byte_rate: 1MiB}]
        """;

    private const string Team = "topic: a., group: a., prefixed: true, operations: All";
    private const string Operator = "cluster: true, operations: [Describe, DescribeConfigs]";
    private const string Topics = "topic: '*', operations: [Describe, DescribeConfigs]";
    private const string Groups = "group: '*', operations: [Describe, DescribeConfigs]";
    private const string Exchanges = "exchange: '*', operations: Describe";

    /// <summary>Each user's prefix for the export, and ACLs.</summary>
    private static readonly (string User, string Prefix, string[] Acls)[] Partial =
    [
        ("nothing", "", []),
        ("team", "", [Team]),
        ("neighbor", "b.", [Team]),
        ("literal", "a.", ["topic: a.t, operations: All"]),
        ("denied", "a.", [Team, "topic: a.secret, operations: Describe, deny: true"]),
        ("configs", "a.", ["topic: a., prefixed: true, operations: Read", "topic: a.t, operations: All"]),
        ("groups", "a.", ["topic: a., prefixed: true, operations: All"]),
        ("host", "", ["vhost: v, operations: All"]),
        ("tenant", "", [Topics, Groups, Exchanges]),
        ("operator", "", [Operator, Team]),
        ("no-topic", "", [Operator, Topics, Groups, Exchanges, "topic: b.t, prefixed: on, operations: All, deny: on"]),
        ("no-group", "", [Operator, Topics, Groups, Exchanges, "group: b.g, operations: All, deny: true"]),
        ("no-exchange", "", [Operator, Topics, Groups, Exchanges, "exchange: w.x, operations: All, deny: true"]),
        ("no-exchanges", "", [Operator, Topics, Groups]),
    ];

    private static readonly (string User, string Prefix, string[] Acls)[] Complete =
    [
        ("own-prefix", "a.", [Team]),
        ("own-host", "v.", ["vhost: v, operations: All"]),
        ("auditor", "", [Operator, Topics, Groups, Exchanges]),
    ];

    [Fact]
    public async Task An_export_prunes_only_where_its_user_sees_everything()
    {
        await using TestCluster cluster = await TestCluster.StartSecureAsync(new() { Brokers = 1 }, Token);
        await using BrokerClient admin = await cluster.ConnectAsync(Token);
        await SetUpAsync(admin);
        List<string> deleted = [];
        foreach ((string user, string prefix, _) in Partial.Concat(Complete))
        {
            SetupPlan plan = await admin.PlanAsync(await ExportAsync(cluster, user, prefix), Pruning);
            deleted.AddRange(plan.Changes.Select(change => $"{user}: {change.Action} {change}"));
        }

        Assert.True(deleted is [], string.Join('\n', deleted));
        Assert.Equal(await admin.ExportAsync(), await ExportAsync(cluster, "auditor", ""));
        string[] files = await Task.WhenAll(Complete.Select(each => ExportAsync(cluster, each.User, each.Prefix)));
        string partial = await ExportAsync(cluster, "team", "");
        await admin.ApplyAsync("topics: [{name: a.new}, {name: v.new}]");
        List<string> pruned = [];
        foreach (string file in files.Append($"{partial}---\nprefixes: [a.]"))
            pruned.Add(string.Join(' ', (await admin.PlanAsync(file, Pruning)).Changes.Select(each => each.Name)));
        Assert.Equal(["a.new", "v.new", "a.new v.new", ""], pruned);
    }

    [Fact]
    public async Task A_cluster_that_does_not_report_visibility_is_probed_by_its_ACLs()
    {
        await using TestCluster cluster = await TestCluster.StartSecureAsync(new() { Brokers = 1 }, Token);
        await using BrokerClient admin = await cluster.ConnectAsync(Token);
        await SetUpAsync(admin);
        const ListedKinds OfTopics = ListedKinds.Topics | ListedKinds.DeclaredQueues | ListedKinds.Bindings;
        const ListedKinds OfExchanges = ListedKinds.Exchanges | ListedKinds.Bindings;

        Assert.Equal(ListedKinds.None, await AclProbe.FindHiddenAsync(new(admin, null, Token), SetupScope.Everything));
        foreach ((string user, ListedKinds hidden) in new[]
        {
            ("auditor", ListedKinds.None), ("team", ListedKinds.All), ("operator", OfTopics | OfExchanges),
            ("no-topic", OfTopics), ("no-exchange", OfExchanges), ("no-exchanges", OfExchanges),
        })
        {
            await using BrokerClient client = LogIn(cluster, user);
            ListedKinds found = await AclProbe.FindHiddenAsync(new(client, null, Token), SetupScope.Everything);
            Assert.Equal((user, hidden), (user, found));
        }
    }

    [Fact]
    public async Task Pruning_is_complete_only_where_its_user_sees_everything()
    {
        await using TestCluster cluster = await TestCluster.StartSecureAsync(new() { Brokers = 1 }, Token);
        await using BrokerClient admin = await cluster.ConnectAsync(Token);
        await SetUpAsync(admin);
        string file = await admin.ExportAsync(new(["a."], [ResourceKinds.Topics]));
        file = file.Replace("prefixes: [a.]", "") + "\nacls: []";
        foreach ((string user, string prefix, bool isComplete) in
            new[] { ("own-prefix", "a.", true), ("team", "", false) })
        {
            await using BrokerClient client = LogIn(cluster, user);
            SetupScope scope = new(prefix == "" ? [] : [prefix], []);
            SetupPlan plan = await client.PlanAsync(file, Pruning with { Scope = scope });
            Assert.True(isComplete == plan.Unobserved is [], plan.Text());
        }
    }

    [Fact]
    public async Task An_import_by_a_user_who_may_not_change_policies_leaves_nothing_to_do()
    {
        await using TestCluster cluster = await TestCluster.StartSecureAsync(new() { Brokers = 1 }, Token);
        await using BrokerClient admin = await cluster.ConnectAsync(Token);
        await admin.ApplyAsync("""
            users: [{name: app, passwordEnv: A}]
            acls: [{principal: 'User:app', topic: jobs, group: jobs, prefixed: true, operations: All}]
            """);
        await using BrokerClient client = LogIn(cluster, "app");

        await client.ApplyAsync("""
            { "rabbit_version": "4.1.0",
              "queues": [{ "name": "jobs", "vhost": "/", "durable": true }],
              "policies": [{ "name": "p", "vhost": "/", "pattern": "^jobs", "definition": { "max-length": 9 } }] }
            """);

        Assert.Contains("max-length", await admin.ExportAsync());
        Assert.DoesNotContain("^jobs", await admin.ExportAsync());
    }

    private static async Task SetUpAsync(BrokerClient admin)
    {
        var users = Partial.Concat(Complete).ToArray();
        IEnumerable<string> acls =
            from each in users from acl in each.Acls select $"{{principal: 'User:{each.User}', {acl}}}";
        await admin.ApplyAsync(Resources);
        await admin.ApplyAsync($"""
            users: [{string.Join(", ", users.Select(each => $"{{name: {each.User}, passwordEnv: A}}"))}]
            acls: [{string.Join(", ", acls)}]
            """);
    }

    private static async Task<string> ExportAsync(TestCluster cluster, string user, string prefix)
    {
        await using BrokerClient client = LogIn(cluster, user);
        return await client.ExportAsync(new(prefix == "" ? [] : [prefix], []));
    }

    private static BrokerClient LogIn(TestCluster cluster, string user) =>
        BrokerClient.Create(cluster.ClientOptions with { Sasl = new() { Username = user, Password = "secret-A" } });
}
