using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Commands;
using Broker.Client;
using Broker.Client.SchemaRegistry;
using Broker.Testing;
using RabbitMQ.Client;
using Xunit;

namespace Broker.Cli.Tests.Commands;

/// <summary>Every command either changes nothing, or has a dry run that changes nothing.</summary>
[Trait("Tier", "Default")]
public sealed class DryRunTests(CliFixture cli) : IDisposable
{
    /// <summary>They write at most their own output.</summary>
    private static readonly string[] Reading =
    [
        "acl list", "app describe", "backup list", "backup verify", "chaos check", "cluster balancer preview",
        "cluster balancer status", "cluster can-stop", "cluster features", "cluster health", "cluster raft",
        "cluster reassignments", "cluster status", "cluster voters list", "completion", "config check",
        "connection list", "debug bundle", "deploy status", "exchange describe", "exchange list", "export",
        "group describe", "group list", "log dump",
        "log verify", "migrate verify", "policy explain", "policy list", "protection list", "queue describe",
        "queue list", "queue peek", "quota list", "runbook", "schema check", "schema get", "schema list",
        "site rescue", "site status", "team list", "topic describe", "topic list", "topic restores", "trace",
        "transaction describe", "transaction list", "user list", "vhost describe", "vhost list",
    ];

    /// <summary>They run brokers, whose settings <c>config check</c> validates.</summary>
    private static readonly string[] Serving = ["dev", "serve"];

    /// <summary>Other tests run them: they need hosts, sites, logins, a stopped broker, a server or a client.</summary>
    private static readonly string[] RunElsewhere =
    [
        "app add", "app rotate",
        "chaos exec", "chaos run", "chaos verify", "connection close", "deploy install", "deploy restart",
        "migrate cutover", "migrate messages", "recover", "restore", "schema import", "site cancel", "site failover",
        "site rejoin", "site switch", "transaction abort",
    ];

    /// <summary>A valid command, and a replacement in it that must be refused.</summary>
    private static readonly (string Line, string? Valid, string? Invalid)[] Cases =
    [
        ("topic create new -r 1", "-r 1", "-r 9"),
        ("topic alter orders -c retention.ms=1000", "=1000", "=soon"),
        ("topic add-partitions orders -p 5", "orders", "absent"),
        ("topic set-replication-factor orders 1", " 1", " 9"),
        ("topic delete orders", "orders", "jobs"),
        ("topic delete-records orders/0 --before latest", "/0", "/7"),
        ("topic accept-state-loss orders/0", "/0", "/7"),
        ("topic restore orders --as restored --yes", "orders", "absent"),
        ("apply DIR/new.yaml --yes", "--yes", "--yes --prune"),
        ("produce orders -f DIR/new.yaml", "-f", "--partition 7 -f"),
        ("consume orders -g reader", "orders", "absent"),
        ("perf produce load", "load", "a/b"),
        ("perf consume orders", "orders", "absent"),
        ("perf end-to-end orders", "orders", "a/b"),
        ("group delete reader", "reader", "absent"),
        ("group reset reader -t orders --to earliest", "orders", "absent"),
        ("group delete-offsets reader -t orders", "orders", "absent"),
        ("group configure reader -c consumer.session.timeout.ms=50000", "=50000", "=1"),
        ("queue create new", "new", "orders"),
        ("queue declare new --arg x-message-ttl=5", "=5", "=-5"),
        ("queue configure jobs --ttl 1s -c share.ordering=group", "=group", "=random"),
        ("queue consume jobs", "jobs", "absent"),
        ("queue purge jobs", "jobs", "absent"),
        ("queue trim jobs", "jobs", "orders"),
        ("queue release jobs", "jobs", "absent"),
        ("queue redrive jobs", "jobs", "absent"),
        ("queue reset jobs -t jobs --to earliest", "-t jobs", "-t absent"),
        ("queue delete jobs --force", " --force", ""),
        ("exchange create new", "new", "amq.new"),
        ("exchange delete events --force", " --force", ""),
        ("exchange bind events --queue mail --key other", "mail", "absent"),
        ("exchange unbind events --queue mail", "mail", "mail --key other"),
        ("exchange publish events --body text", "events", "absent"),
        ("vhost create new", null, null),
        ("vhost delete shop", "shop", "absent"),
        ("policy set new --pattern ^none --set max-length=1", "^none", "^mail"),
        ("policy delete limit", "limit", "absent"),
        ("schema register --subject orders-value DIR/long.avsc", "long.avsc", "text.avsc"),
        ("schema configure orders-value --compatibility none", "none", "some"),
        ("schema delete orders-value --permanent", "orders-value", "absent"),
        ("cluster reassign orders/0 -r 1", "-r 1", "-r 7"),
        ("cluster rebalance", null, null),
        ("cluster decommission 1", null, null),
        ("cluster balancer pause", null, null),
        ("cluster balancer resume", null, null),
        ("cluster balancer enable", null, null),
        ("cluster balancer disable", null, null),
        ("cluster balancer unpin orders", "orders", "absent"),
        ("cluster maintenance 1", "1", "7"),
        ("cluster voters add 2", null, null),
        ("cluster voters remove 1", "1", "7"),
        ("cluster voters replace 1 2", "2", "7"),
        ("cluster unregister 1", null, null),
        ("cluster config -c log.retention.ms=-1", "=-1", "=soon"),
        ("cluster log-level --set DEBUG", "DEBUG", "LOUD"),
        ("cluster finalize", null, null),
        ("user set bob", "bob", "bob --iterations 1"),
        ("user delete alice", "alice", "absent"),
        ("app remove alice", "alice", "absent"),
        ("acl add --principal User:bob --topic other --consumer", null, null),
        ("acl remove --principal User:alice --topic other --consumer", "alice", "bob"),
        ("quota set --for-user bob producer_byte_rate=5", "producer_byte", "other"),
        ("quota delete --for-user alice producer_byte_rate", "producer_byte", "other"),
        ("team set new. --max-partitions 5", "new.", "a/b"),
        ("team remove old.", null, null),
        ("protection add orders", "orders", "a/b --prefixed"),
        ("protection remove kept", "kept", "absent"),
        ("migrate plan --from SOURCE --prefix moved -o DIR/migration", null, null),
        ("migrate copy --from SOURCE --prefix moved", null, null),
        ("migrate offsets --from SOURCE --prefix moved", null, null),
        ("migrate cancel --yes", null, null),
        ("backup create", null, null),
        ("backup pin STORE", "pin", "pin --point 999"),
        ("backup unpin STORE --point 1", "--point 1", "--point 999"),
        ("backup prune STORE --yes", "prune", "prune --point 999"),
        ("remote-storage claim STORE --cluster AAAAAAAAAAAAAAAAAAAAAQ --force", " --force", ""),
        ("tls create DIR/tls --client app", "app", "app --renew"),
        ("deploy prepare DIR/prod a.test", "a.test", "a.test --set no.such=1"),
    ];

    /// <summary>These are refused too, because every broker of a test cluster is a running voter.</summary>
    private static readonly string[] Refused =
        ["cluster voters add 2", "cluster unregister 1", "cluster decommission 1"];

    private readonly string _folder = Directory.CreateTempSubdirectory("dry-run-").FullName;
    private string? _pinned;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void Every_command_is_classified()
    {
        var takesDryRun = Leaves(CommandTree.Create(), "").ToLookup(
            each => each.Command.Options.Any(at => at.Aliases.Append(at.Name).Contains(DryRun.OptionName)),
            each => each.Name);

        Assert.Equal(Reading.Concat(Serving).Order(), takesDryRun[false].Order());
        Assert.Equal(
            RunElsewhere.Order(),
            takesDryRun[true].Where(name => !Cases.Any(each => $"{each.Line} ".StartsWith($"{name} "))).Order());
    }

    [Fact]
    public async Task Each_dry_run_validates_its_change_and_makes_none()
    {
        await using TestCluster cluster = await StartAsync();
        await cli.Cluster.CreateTopicAsync($"moved{Guid.NewGuid():N}", 1, Token);
        string before = await DescribeAsync(cluster);
        List<string> failures = [];

        foreach ((string line, string? valid, string? invalid) in Cases)
        {
            CliResult result = await RunAsync(cluster, $"{line} --dry-run --format json");
            if (Refused.Contains(line) ? result.Code == 0 : result.Code != 0 || !IsJson(result.Output))
                failures.Add($"{line}: {result}");
            if (valid is not null && (await RunAsync(cluster, $"{line.Replace(valid, invalid)} --dry-run")).Code == 0)
                failures.Add($"{line} passes with '{invalid}'");
        }

        Assert.True(failures is [], string.Join('\n', failures));
        Assert.Equal(before, await DescribeAsync(cluster));
        Assert.Equal(
            "would delete topic 'orders'\nDISCARDS DATA: all its records are deleted\n"
                + "warning: it is read by group 'reader'\nNothing was changed.\n",
            (await RunAsync(cluster, "topic delete orders --dry-run")).Output);
    }

    [Fact]
    public async Task A_dry_run_leaves_a_connection_open()
    {
        TestClusterOptions options = new() { Brokers = 1, Amqp = true };
        await using TestCluster cluster = await TestCluster.StartAsync(options, Token);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await using IConnection connection =
            await new ConnectionFactory { Uri = cluster[1].AmqpUrl, VirtualHost = "/" }.CreateConnectionAsync(Token);
        string id = (await client.ClientConnections.ListAsync(new(Protocol: "amqp-0-9-1"), Token)).Items.Single().Id;

        Assert.Contains("would close", (await RunAsync(cluster, $"connection close {id} --dry-run")).Success());

        await using IChannel channel = await connection.CreateChannelAsync(null, Token);
        Assert.True(channel.IsOpen);
    }

    [Fact]
    public async Task A_dry_run_fails_without_the_permission_for_its_change()
    {
        TestClusterOptions options = new() { Brokers = 1 };
        options.Settings["authorizer.class.name"] = "StandardAuthorizer";
        options.Settings["allow.everyone.if.no.acl.found"] = "true";
        await using TestCluster cluster = await TestCluster.StartAsync(options, Token);
        await File.WriteAllTextAsync($"{_folder}/int.avsc", "\"int\"", Token);
        const string Register = "schema register --subject s DIR/int.avsc";
        (await RunAsync(cluster, Register)).Success();
        const string Setup = """
            exchanges: [{name: x, type: direct}]
            acls:
            - {principal: 'User:ANONYMOUS', subject: s, operations: [Read, Describe]}
            - {principal: 'User:ANONYMOUS', exchange: x, operations: [Read, Describe]}
            - {principal: 'User:ANONYMOUS', cluster: true, operations: [Describe]}
            """;
        (await RunAsync(cluster, "apply - --yes", Setup)).Success();

        foreach (string line in (string[])
            [Register, "schema delete s", "schema configure s --compatibility none", "exchange delete x"])
        {
            CliResult dry = await RunAsync(cluster, $"{line} --dry-run");
            Assert.Equal((line, 1, 1), (line, dry.Code, (await RunAsync(cluster, line)).Code));
            Assert.Matches("lacks the (Write|Delete|AlterConfigs) permission", dry.Error);
        }
    }

    private static IEnumerable<(string Name, Command Command)> Leaves(Command parent, string prefix) =>
        parent.Subcommands.SelectMany(each =>
            each.Subcommands.Count > 0 ? Leaves(each, $"{prefix}{each.Name} ") : [(prefix + each.Name, each)]);

    private static bool IsJson(string output) => output is ['{' or '[', ..] && JsonNode.Parse(output) is not null;

    private async Task<TestCluster> StartAsync()
    {
        TestCluster cluster = await TestCluster.StartAsync(
            new TestClusterOptions
            {
                Brokers = 3,
                Settings =
                {
                    ["authorizer.class.name"] = "StandardAuthorizer",
                    ["allow.everyone.if.no.acl.found"] = "true",
                    ["super.users"] = "User:ANONYMOUS",
                    ["remote.storage.url"] = $"file://{_folder}/store",
                    ["backup.interval.ms"] = "1000",
                },
            },
            Token);
        await File.WriteAllTextAsync($"{_folder}/new.yaml", "topics: [{name: new}]", Token);
        await File.WriteAllTextAsync($"{_folder}/long.avsc", "\"long\"", Token);
        await File.WriteAllTextAsync($"{_folder}/text.avsc", "\"string\"", Token);
        const string Setup = """
            topics: [{name: orders, partitions: 1, replicationFactor: 1}]
            queues: [{name: jobs, partitions: 1}]
            vhosts: [{name: shop}]
            exchanges: [{name: events, type: direct}]
            declaredQueues: [{name: mail}]
            bindings: [{source: events, queue: mail}]
            policies: [{name: limit, pattern: ^none, definition: {max-length: 5}}]
            teams: [{prefix: old., maxPartitions: 5}]
            protections: [{name: kept}]
            quotas: [{user: alice, producer_byte_rate: 5000}]
            acls: [{principal: 'User:alice', topic: other, operations: Read}]
            """;
        (await RunAsync(cluster, "apply - --yes", Setup)).Success();
        foreach (string line in (string[])["produce orders", "produce jobs", "user set alice"])
            (await RunAsync(cluster, line, "a-long-password\n")).Success();
        (await RunAsync(cluster, "consume orders -g reader -n 1")).Success();
        using SchemaRegistryClient own = new(cluster.SchemaRegistryUrl);
        await own.RegisterAsync("orders-value", new(SchemaType.Avro, "\"int\""), token: Token);

        // A point that has the topic.
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(Token);
        limit.CancelAfter(TimeSpan.FromMinutes(1));
        while ((await RunAsync(cluster, "topic restore orders --as restored")).Code != 0)
            await Task.Delay(200, limit.Token);
        _pinned = $"{(await RunAsync(cluster, "backup pin STORE --format json")).Json()["number"]}";
        return cluster;
    }

    private async Task<string> DescribeAsync(TestCluster cluster)
    {
        List<string> parts =
        [
            .. Directory.GetFileSystemEntries(_folder).Order(),
            .. Directory.GetFiles($"{_folder}/store", "*", SearchOption.AllDirectories)
                .Where(path => path.Contains("pin") || path.Contains("audit")).Order(),
        ];
        foreach (string line in (string[])
            [
                "export", "cluster config", "cluster log-level", "cluster voters list --format json", "user list",
                "consume orders --from earliest -e", "queue peek jobs", "queue peek mail", "group describe reader",
                "schema list orders-value --deleted", "schema list", "schema configure orders-value", "group list",
            ])
        {
            string output = (await RunAsync(cluster, line)).Success();

            // The age and the trend of a lag change with time alone.
            if (line.StartsWith("group", StringComparison.Ordinal))
            {
                int age = output.IndexOf("OLDEST", StringComparison.Ordinal);
                output = string.Join('\n', output.Split('\n')
                    .Select(row => line == "group list" && age >= 0 ? row[..Math.Min(age, row.Length)] : row)
                    .Select(row => row.Split("  oldest ")[0]));
            }

            parts.Add(line.Contains("voters") ? $"{JsonNode.Parse(output)!["voters"]!.AsArray().Count}" : output);
        }

        return string.Join('\n', parts);
    }

    private Task<CliResult> RunAsync(TestCluster cluster, string line, string input = "")
    {
        bool isOffline = line.Contains("STORE") || line.Split(' ')[0] is "tls" or "deploy";
        const string Store = "--set=broker.id=1 --set=data.dir=DIR/data --set=remote.storage.url=file://DIR/store "
            + "--set=metadata.voters=1@127.0.0.1:7001 --set=listeners.client.bind=127.0.0.1:9002";
        string text = line.Replace("STORE", Store).Replace("DIR", _folder).Replace("--point 1 ", $"--point {_pinned} ")
            .Replace("SOURCE", cli.Cluster.BootstrapServers);
        return cli.PipeAsync(input, [.. text.Split(' '), .. isOffline ? [] : new[] { "-b", cluster.BootstrapServers }]);
    }
}
