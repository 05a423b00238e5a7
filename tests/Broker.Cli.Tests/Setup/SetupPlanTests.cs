using Broker.Cli.Commands.Dev;
using Broker.Cli.Commands.Setup;
using Broker.Cli.Tests.Contracts;
using Broker.Cli.Tests.Setup.Files;
using Broker.Client;
using Broker.Testing;
using Broker.Workflows.Setup;
using Xunit;
using static Broker.Cli.Tests.Setup.SetupRuns;

namespace Broker.Cli.Tests.Setup;

[Trait("Tier", "Default")]
public sealed class SetupPlanTests
{
    private const string Sample = "cluster-configs/setup/two-teams.yaml";

    private const string Unusual = """
        brokers: [{id: 2, configs: {log.roll.ms: 1d, log.segment.bytes: 2000000000}}]
        cluster: {configs: {message.max.bytes: 2MiB}}
        topics: [{name: b.dlq, partitions: 2}, {name: "007", replicationFactor: 1}]
        queues:
          - {name: a, deadLetterTopic: b, maxBytes: -1, maxLength: 5, overflow: drop-oldest, unusedExpiry: 30d}
          - {name: b, consumerTimeout: 5m, retryOvertaking: true, configs: {share.ordering: none}}
          - {name: c, deadLetterTopic: ""}
        teams: [{prefix: "00", maxPartitions: 0, minReplicationFactor: 3}]
        quotas: [{user: "*", clientId: x, request_percentage: 12.5}, {ip: "::1", connection_creation_rate: 900}]
        users: [{name: orders-app, passwordEnv: X, iterations: 8192}]
        acls: [{principal: "User:*", subject: "*", cluster: true, operations: ALTER_CONFIGS, deny: true, host: "::1"}]
        """;

    [Fact]
    public async Task A_secured_cluster_for_two_teams_is_exported_applied_to_an_empty_one_and_exports_the_same_file()
    {
        string yaml, json, topics;
        await using (TestCluster source = await TestCluster.StartSecureAsync(token: Token))
        await using (BrokerClient first = await source.ConnectAsync(Token))
        {
            await first.ApplyAsync(Checkout.Read(Sample));
            await first.ApplyAsync(Unusual);
            await first.Queues.ConfigureAsync(
                "c", new Dictionary<string, string?> { ["share.ordering"] = null }, Token);
            (yaml, topics) = (await first.ExportAsync(), await first.TopicsAsync());
            json = $"{(await SetupExport.ReadAsync(first, SetupScope.Everything, Token)).ToDocument()}";
            Assert.Empty((await first.PlanAsync(yaml, Pruning)).Changes);
        }

        await using TestCluster target = await TestCluster.StartSecureAsync(token: Token);
        await using BrokerClient second = await target.ConnectAsync(Token);
        await second.ApplyAsync(yaml);

        Assert.Equal(yaml, await second.ExportAsync());
        Assert.Equal(topics, await second.TopicsAsync());
        Assert.True(SetupSchemaTests.Accepts(json));
        Assert.Empty((await second.PlanAsync(json, Pruning)).Changes);
        SetupScope beyondQueues = new([], [.. ResourceKinds.All.Except([ResourceKinds.Queues])]);
        Assert.Empty((await second.PlanAsync(Unusual, Defaults with { Scope = beyondQueues })).Changes);
        Assert.Equal(86_400_000, (await second.Queues.DescribeUsageAsync("orders.emails", Token))!.Policies!.TtlMs);
        await second.ApplyAsync("""
            users: [{name: shipper, passwordEnv: S}]
            quotas: [{user: shipper, producer_byte_rate: 1MiB}]
            acls: [{principal: "User:shipper", topic: orders.placed, operations: Read}]
            """);
        const string Deny = "acls: [{principal: User:shipper, group: orders.*, operations: Read, deny: on}]";
        UsageException refusal = await Assert.ThrowsAsync<UsageException>(() => second.ApplyAsync(Deny));
        Assert.Matches("f.yaml:1: .*can never match", refusal.Message);
        await second.ApplyAsync(Deny.Replace("*", "x"));
        SetupExport part = await SetupExport.ReadAsync(second, new(["orders."], []), Token);
        Assert.Equal(2, part.Notes.Count(note => note.Contains("shipper") && note.Contains("outside the prefix")));
        await using BrokerClient billing = LogIn(target, "billing.app", "secret-PASSWORD_BILLING_APP");
        await billing.ApplyAsync(yaml, Pruning with { Scope = new(["billing."], [ResourceKinds.Queues]) });
        Assert.Equal("billing.accounts billing.failed billing.invoices orders.placed", await billing.TopicsAsync());
        Assert.Contains(
            "replicationFactor: 1 -> 3",
            await second.ApplyAsync(
                "topics: [{name: '007', replicationFactor: 3, configs: {min.insync.replicas: 2}}]"));
    }

    [Fact]
    public async Task An_impossible_change_is_refused_before_any_other_is_made()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(1, Token);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await client.ApplyAsync("topics: [{name: t, partitions: 2}]\nqueues: [{name: q}]");
        (string Entry, string Error)[] cases =
        [
            ("- name: t\n  partitions: 1", "4: .*cannot be removed"),
            ("- {name: t, replicationFactor: 3}", "3: .*needs 3 brokers"),
            ("- {name: u, replicationFactor: 3}", "3: .*INVALID_REPLICATION_FACTOR"),
            ("- name: t\n  configs:\n    broker.durability: relaxed", "5: .*can't be changed"),
            ("- name: q", "3: .*under 'queues'"),
            ("- name: new_one", "3: .*collides"),
            ("queues: [{name: new.one}]", "3: .*collides"),
            ("queues: [{name: t}]", "3: .*--convert-topic"),
            ("queues: [{name: u, configs: {cleanup.policy: compact}}]", "3: .*compaction"),
            ("queues: [{name: u, configs: {share.record.lock.duration.ms: 20d}}]", "3: .*must be from"),
            ("groups: [{name: q}]", "3: .*group of a queue"),
            ("brokers: [{id: 9}]", "3: .*no running broker"),
            ("quotas: [{user: a, connection_creation_rate: 1}]", "3: .*has no quota"),
            ("users: [{name: a, passwordFile: missing}]", "3: .*cannot read"),
            ("acls: [{principal: 'User:a', role: b}]", "3: .*authorizer"),
        ];
        foreach ((string entry, string error) in cases)
            Assert.Matches($"^f.yaml:{error}", await client.RefusalAsync($"topics:\n- name: new.one\n{entry}"));
    }

    [Fact]
    public async Task Only_prune_deletes_and_only_within_its_scope()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(1, Token);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await cluster.CreateTopicAsync("temp-queue.1.x", 1, Token);
        await client.ApplyAsync("""
            topics: [{name: a.t}, {name: b.t}, {name: __tool}]
            queues: [{name: a.q}, {name: b.q, deadLetterTopic: a.failed}]
            """);
        const string Nothing = "topics: []\nqueues: []";

        Assert.StartsWith("No changes", await client.ApplyAsync(Nothing));
        Assert.Contains("write 'topics: []'", await client.RefusalAsync("topics:", Pruning));
        Assert.Contains(
            "2 of them will discard", await client.ApplyAsync(Nothing, Pruning with { Scope = new(["a."], []) }));
        Assert.Equal("__tool a.failed b.q b.t temp-queue.1.x", await client.TopicsAsync());
        await client.ApplyAsync("topics: []", Pruning);
        Assert.Equal("__tool a.failed b.q temp-queue.1.x", await client.TopicsAsync());
        await client.ApplyAsync(Nothing, Pruning);
        Assert.Equal("__tool temp-queue.1.x", await client.TopicsAsync());
    }

    [Fact]
    public async Task Defaults_count_as_retention_and_shrink_after_topics_have_opted_out()
    {
        TestClusterOptions options = new() { Brokers = 1, Settings = { ["log.retention.hours"] = "48" } };
        await using TestCluster cluster = await TestCluster.StartAsync(options, Token);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        const string Plain = "topics: [{name: t}]", Longer = "topics: [{name: t, configs: {retention.ms: 3d}}]";
        await client.ApplyAsync(Longer);

        Assert.Contains("DISCARDS DATA: records older than 2d", (await client.PlanAsync(Plain)).Text());
        Assert.Contains("add --accept-data-loss t", await client.RefusalAsync(Plain));
        Assert.DoesNotContain(
            "DISCARDS", await client.ApplyAsync(Plain + "\ncluster: {configs: {log.retention.ms: 3d}}"));
        Assert.Matches(
            "(?s)^~ topic.*~ cluster.*older than 2d", await client.ApplyAsync(Longer + "\ncluster:", Pruning));
    }

    [Fact]
    public async Task A_queue_converges_from_leftover_group_configs_and_through_policy_changes()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(1, Token);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await client.ApplyAsync("groups: [{name: q, configs: {share.record.ttl.ms: 1s, share.ordering: key}}]");
        await client.ApplyAsync("queues: [{name: q}]");
        string plain = await client.ExportAsync();

        Assert.Contains(
            "DISCARDS DATA: jobs that have waited for 1h",
            await client.ApplyAsync(
                "queues: [{name: q, ttl: 1h, maxBytes: 1MiB, deadLetterTopic: x}]\ntopics: []", Pruning));
        Assert.Equal("q x", await client.TopicsAsync());
        await client.ApplyAsync("queues: [{name: q}]\ntopics: []", Pruning);
        Assert.Equal(plain, await client.ExportAsync());
        await client.ApplyAsync("queues: [{name: q, partitions: 4}]");
    }

    [Fact]
    public async Task A_queue_can_have_the_name_of_the_dead_letter_topic_of_another()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(1, Token);
        await using BrokerClient client = await cluster.ConnectAsync(Token);

        await client.ApplyAsync("queues: [{name: a}, {name: a.dlq}, {name: b, deadLetterTopic: ''}, {name: b.dlq}]");

        Assert.Equal("a a.dlq a.dlq.dlq b b.dlq b.dlq.dlq", await client.TopicsAsync());
        Assert.Empty((await client.PlanAsync(await client.ExportAsync(), Pruning)).Changes);
        await client.ApplyAsync("queues: [{name: a.dlq}]", Pruning);
        Assert.Equal("a.dlq a.dlq.dlq", await client.TopicsAsync());
    }

    [Fact]
    public async Task A_team_manages_its_prefix_within_its_limits()
    {
        await using TestCluster cluster = await TestCluster.StartSecureAsync(new() { Brokers = 1 }, Token);
        await using BrokerClient admin = await cluster.ConnectAsync(Token);
        await admin.ApplyAsync("""
            topics: [{name: b.t}]
            teams: [{prefix: a., maxPartitions: 4}]
            users: [{name: a, passwordEnv: A}]
            acls:
              - {principal: "User:a", topic: a., group: a., prefixed: true, operations: All}
              - {principal: "User:a", topic: b.t, operations: Read}
            """);
        await using BrokerClient team = LogIn(cluster, "a", "secret-A");

        await team.ApplyAsync("topics: [{name: a.t}]\nqueues: [{name: a.q, ttl: 1h}]", Pruning);
        Assert.Empty((await team.PlanAsync(await team.ExportAsync(), Pruning)).Changes);
        Assert.Contains("TOPIC_AUTHORIZATION_FAILED", await team.RefusalAsync("topics: [{name: a.u}, {name: b.u}]"));
        Assert.Contains("Alter on the cluster", await team.RefusalAsync("teams: [{prefix: a.}]"));
        Assert.Contains("its limit is 4", await team.RefusalAsync("topics: [{name: a.u}, {name: a.t, partitions: 2}]"));
        const string Raised = "teams: [{prefix: a., maxPartitions: 6, maxBytes: 1GiB}]\n";
        Assert.Contains("its limit is 6", await admin.RefusalAsync(Raised + "topics: [{name: a.u, partitions: 4}]"));
        await admin.ApplyAsync(Raised + "topics: [{name: a.u, partitions: 3}]");
        await team.ApplyAsync("topics: []\nqueues: []", Pruning);
        Assert.Equal("b.t", await admin.TopicsAsync());
    }

    [Fact]
    public async Task New_topics_get_the_minimum_replication_factor_of_a_new_team()
    {
        TestClusterOptions options = new() { Settings = { ["default.replication.factor"] = "1" } };
        await using TestCluster cluster = await TestCluster.StartAsync(options, Token);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await client.ApplyAsync("""
            teams: [{prefix: a., minReplicationFactor: 3}]
            topics: [{name: a.t}]
            queues: [{name: a.q}]
            """);

        var team = Assert.Single(await client.Teams.ListAsync(Token));
        Assert.Equal((3, 0), (team.Topics, team.TopicsBelowMinReplicationFactor));
    }

    [Fact]
    public async Task Passwords_change_on_request_and_a_lockout_is_announced()
    {
        await using TestCluster cluster = await TestCluster.StartSecureAsync(new() { Brokers = 1 }, Token);
        await using BrokerClient admin = await cluster.ConnectAsync(Token);
        const string Text = """
            users: [{name: a, passwordEnv: A}, {name: b, passwordEnv: B}]
            acls: [{principal: "User:a", role: ops}, {principal: "Role:ops", cluster: true, operations: All}]
            """;
        PlanOptions unset = new() { Variables = _ => null };
        Assert.Contains("set the variable A", await admin.RefusalAsync(Text, unset));
        Assert.DoesNotContain("lock you out", await admin.ApplyAsync(Text, Defaults with { Caller = "admin" }));
        Assert.Contains("No changes", await admin.ApplyAsync(Text, unset));

        string file = Path.GetTempFileName();
        await File.WriteAllTextAsync(file, "secret-new\r\n", System.Text.Encoding.Unicode, Token);
        await admin.ApplyAsync($"users: [{{name: a, passwordFile: '{file}'}}]", unset with { Rotate = ["a"] });
        File.Delete(file);

        await using BrokerClient own = LogIn(cluster, "a", "secret-new");
        SetupPlan plan = await own.PlanAsync("users: []\nacls: []", Pruning with { Caller = "a" });
        Assert.Equal([0, 1, 1], plan.Changes.Select(change => change.Warnings.Count(w => w.Contains("lock you out"))));
        Assert.True(await plan.ApplyAsync());
        Assert.Equal(["a"], (await admin.Users.ListAsync(Token)).Select(each => each.User).Distinct());
    }

    [Fact]
    public async Task A_failure_stops_the_run_before_its_deletions_and_the_next_run_continues()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(1, Token);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await cluster.CreateTopicAsync("old", 1, Token);
        const string Text = "topics:\n- name: a\n- {name: b, partitions: 2}";
        SetupPlan plan = await client.PlanAsync(Text, Pruning);
        await cluster.CreateTopicAsync("b", 1, Token);

        Assert.False(await plan.ApplyAsync());
        Assert.Matches("^f.yaml:3: .*exists.*applied 1 of 3", string.Join(' ', PlanOutput.Failures(plan)));
        Assert.Equal("a b old", await client.TopicsAsync());
        await client.ApplyAsync(Text, Pruning);
    }

    [Fact]
    public async Task A_development_cluster_takes_a_production_file()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(1, Token);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await new DevSetup(Path.Combine(Checkout.Root, Sample)).ApplyAsync(cluster, Token);

        Assert.EndsWith("orders.emails orders.emails.dlq orders.placed", await client.TopicsAsync());
    }

    private static BrokerClient LogIn(TestCluster cluster, string user, string password) =>
        BrokerClient.Create(cluster.ClientOptions with { Sasl = new() { Username = user, Password = password } });
}
