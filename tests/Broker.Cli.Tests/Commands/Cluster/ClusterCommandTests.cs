using System.Diagnostics;
using System.Text.Json.Nodes;
using Broker.Client;
using Broker.Client.Moving;
using Broker.Model.Acls;
using Broker.Server.Health;
using Broker.Testing;
using Xunit;

namespace Broker.Cli.Tests.Commands.Cluster;

[Trait("Tier", "Default")]
public sealed class ClusterCommandTests(CliFixture cli)
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_broker_can_stop_once_its_topics_have_enough_replicas()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(3, Token);
        await cluster.CreateTopicAsync("t", new TopicSettings { Partitions = 3, ReplicationFactor = 1 }, Token);
        (await cli.PipeAsync("a\nb\nc\n", "produce", "t", "-b", cluster.BootstrapServers)).Success();
        await AssertBlockedAsync("would have 0 of 1 replicas in sync", "1");
        Assert.Equal(2, (await RunAsync("cluster", "can-stop", "9")).Code);
        Assert.Equal(2, (await RunAsync("topic", "set-replication-factor", "t", "4")).Code);

        (await RunAsync("topic", "set-replication-factor", "t", "3")).Success();
        (await RunAsync("cluster", "can-stop", "1", "--watch")).Success();
        await AssertBlockedAsync("metadata quorum would have 1 of 3", "1", "2");
        (await RunAsync("topic", "alter", "t", "-c", "min.insync.replicas=3")).Success();
        await AssertBlockedAsync("lower min.insync.replicas", "1");
        Assert.Equal(1, (await RunAsync("topic", "set-replication-factor", "t", "1")).Code);
        (await RunAsync("topic", "alter", "t", "--delete-config", "min.insync.replicas")).Success();

        await cluster[3].KillAsync();
        await AssertBlockedAsync("t/0 ", "1");
        (await RunAsync("cluster", "can-stop", "3", "--watch")).Success();
        Assert.Matches(@"(?m)^1 +2 +up.*\n1 +3 +down", (await RunAsync("cluster", "health", "--links")).Output);
        Assert.Contains("metadata voter", (await RunAsync("cluster", "unregister", "3")).Error);

        cluster[3].Start();
        (await RunAsync("cluster", "health", "--watch")).Success();
        (await RunAsync("topic", "set-replication-factor", "t", "1")).Success();
        string records = (await RunAsync("consume", "t", "--from", "earliest", "-e")).Success();
        Assert.Equal(["a", "b", "c"], records.Split('\n', StringSplitOptions.RemoveEmptyEntries).Order());

        Task<CliResult> RunAsync(params string[] words) => cli.RunAsync([.. words, "-b", cluster.BootstrapServers]);

        async Task AssertBlockedAsync(string reason, params string[] brokers)
        {
            CliResult result = await RunAsync(["cluster", "can-stop", .. brokers]);
            Assert.Contains(reason, result.Output + result.Error);
            Assert.Equal(1, result.Code);
        }
    }

    [Fact]
    public async Task A_hidden_replica_blocks_a_stop_and_is_drained()
    {
        await using TestCluster cluster = await TestCluster.StartSecureAsync(
            new() { Brokers = 2, Settings = { ["metadata.founding.level"] = "13" } }, Token);
        await using BrokerClient admin = await cluster.ConnectAsync(Token);
        await admin.Users.SetPasswordAsync("ops", "a-long-password", token: Token);
        await admin.Acls.CreateAsync(
            [
                new("User:ops", AclOperation.All, AclResourceType.Cluster, AclBinding.ClusterName),
                new("User:ops", AclOperation.All, AclResourceType.Topic, "*"),
                new("User:ops", AclOperation.All, AclResourceType.Topic, "secret") { Permission = AclPermission.Deny },
            ],
            Token);

        // Every broker has the user and the ACLs by the time it leads a partition of these topics.
        foreach (string topic in (string[])["open", "secret"])
            await cluster.CreateTopicAsync(topic, new TopicSettings { Partitions = 2, ReplicationFactor = 1 }, Token);
        string profile = Path.GetTempFileName();
        try
        {
            await File.WriteAllTextAsync(
                profile,
                $"bootstrap.servers={cluster.BootstrapServers}\nsecurity.protocol=SASL_SSL\n"
                + $"ssl.ca.location={cluster.Security!.Tls.CaFile!.Replace('\\', '/')}\nsasl.mechanism=SCRAM-SHA-512\n"
                + "sasl.username=ops\nsasl.password=a-long-password\n",
                Token);
            await AssertAsync("can-stop 2", 1, "1 partition(s) of topics");
            await AssertAsync("rebalance --plan", 1, "may not describe some topics");
            await AssertAsync("rebalance", 1, "may not describe some topics");
            await AssertAsync("maintenance 2 --dry-run", 1, "may not describe some topics");
            await AssertAsync("maintenance 2", 1, "may not describe some topics");
            await AssertAsync("maintenance 2 --off", 0, "no longer in maintenance");
            await AssertAsync("decommission 2 --plan", 0, "1 replica of topics that you may not describe would move");
            Assert.Equal(2, await admin.Balancer.CountReplicasAsync(new(2), Token));

            await AssertAsync("decommission 2", 0, "no replicas left");
            Assert.Equal(0, await admin.Balancer.CountReplicasAsync(new(2), Token));
            await AssertAsync("decommission 1", 1, "no other live broker");
            await AssertAsync("decommission 9 --plan", 2, "is not running and has no replicas");

            await admin.Users.SetPasswordAsync("admin", "a-later-password", token: Token);
            CliResult deleted = await cli.RunAsync("user", "delete", "admin", "--command-config", profile);
            Assert.Contains("Deleting 'admin' would bring back its password", deleted.Error);
            Assert.Equal(1, deleted.Code);
        }
        finally
        {
            File.Delete(profile);
        }

        async Task AssertAsync(string command, int code, string text)
        {
            CliResult result = await cli.RunAsync(["cluster", .. command.Split(' '), "--command-config", profile]);
            Assert.Contains(text, result.Output + result.Error);
            Assert.DoesNotContain("secret", result.Output + result.Error);
            Assert.Equal(code, result.Code);
        }
    }

    [Fact]
    public async Task An_ignored_condition_is_printed_and_does_not_change_the_exit_code()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(1, Token);
        cluster[1].Node.Services!.Health.AddOwn("link_down", Severity.Failure, () => "A link is down. Repair it.");

        Assert.Contains("link is down", (await RunAsync("--ignore", "link_down", "--watch")).Success());
        Assert.Equal(1, (await RunAsync("--ignore", "broker_isolated")).Code);
        Assert.Equal(2, (await RunAsync("--ignore", "link-down")).Code);

        Task<CliResult> RunAsync(params string[] words) =>
            cli.RunAsync(["cluster", "health", .. words, "-b", cluster.BootstrapServers]);
    }

    [Fact]
    public async Task A_warning_is_not_healthy_but_holds_up_no_restart_and_a_note_is_healthy()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(3, Token);
        HealthConditions health = cluster[2].Node.Services!.Health;
        health.AddOwn("clock_skew", Severity.Note, () => "The clock is off.");
        Assert.Contains("note: broker 2: The clock is off", (await RunAsync("health", "--watch")).Success());
        Assert.True((bool)(await RunAsync("health", "--format=json")).Json()["healthy"]!);

        health.AddOwn("backup_overdue", Severity.Warning, () => "No backup point.");
        CliResult warned = await RunAsync("health", "--format=json");
        JsonNode json = JsonNode.Parse(warned.Output)!;

        Assert.Equal((3, false), (warned.Code, (bool)json["healthy"]!));
        Assert.Empty(json["failures"]!.AsArray());
        Assert.Superset(
            new HashSet<string> { "backup_overdue warning", "clock_skew note" },
            json["warnings"]!.AsArray().Select(each => $"{each!["condition"]} {each["severity"]}").ToHashSet());
        Assert.StartsWith("not healthy", (await RunAsync("health", "--watch")).Success());
        Assert.StartsWith("healthy", (await RunAsync("health", "--ignore", "backup_overdue")).Success());
        (await RunAsync("can-stop", "1")).Success();

        Task<CliResult> RunAsync(params string[] words) =>
            cli.RunAsync(["cluster", .. words, "-b", cluster.BootstrapServers]);
    }

    [Fact]
    public async Task A_health_watch_waits_through_refused_connections()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(1, Token);
        await cluster[1].StopAsync();
        Assert.Equal(1, (await cli.RunAsync("cluster", "health", "-b", cluster.BootstrapServers)).Code);

        using Process watch = cli.Start("cluster", "health", "--watch", "-b", cluster.BootstrapServers);
        string? line = await watch.StandardError.ReadLineAsync(Token);
        cluster[1].Start();

        Assert.Equal(0, await CliFixture.WaitForExitAsync(watch));
        Assert.StartsWith("waiting for the cluster", line);
        Assert.Contains("--fail-fast", line);
    }

    [Fact]
    public async Task With_fail_fast_an_outage_ends_a_running_watch_and_a_new_one()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(1, Token);
        string[] flags = ["--watch", "--fail-fast", "-b", cluster.BootstrapServers];

        // The only broker can never be stopped, so only the outage ends this watch.
        using Process running = cli.Start(["cluster", "can-stop", "1", .. flags]);
        string? line = await running.StandardOutput.ReadLineAsync(Token);
        await cluster[1].KillAsync();
        Assert.Equal(1, await CliFixture.WaitForExitAsync(running));
        Assert.Contains("cannot be stopped", line);

        CliResult health = await cli.RunAsync(["cluster", "health", .. flags]);
        Assert.Equal(1, health.Code);
        Assert.StartsWith("broker: ", health.Error);
    }

    [Fact]
    public async Task A_rebalance_moves_reassigned_partitions_only_with_include_pinned()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(2, Token);
        await cluster.CreateTopicAsync("t", new TopicSettings { Partitions = 4, ReplicationFactor = 2 }, Token);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        for (int partition = 0; partition < 4; partition++)
            await client.Admin.ReassignAsync("t", partition, [new(1), new(2)], Token);
        await UntilSecondIsPreferredAsync(0);

        string skipped = await RebalanceAsync("--plan");
        Assert.Contains("nothing to do", skipped);
        Assert.Matches("4 partition.* placed manually .* add --include-pinned", skipped);

        await RebalanceAsync("--include-pinned");
        await UntilSecondIsPreferredAsync(2);
        Assert.Equal(4, (await ClusterLayout.ReadAsync(client, Token)).Pinned.Count);

        async Task<string> RebalanceAsync(string flag) =>
            (await cli.RunAsync("cluster", "rebalance", flag, "-b", cluster.BootstrapServers)).Success();

        async Task UntilSecondIsPreferredAsync(int partitions)
        {
            using var limit = CancellationTokenSource.CreateLinkedTokenSource(Token);
            limit.CancelAfter(TimeSpan.FromSeconds(60));
            while (await ClusterLayout.ReadAsync(client, limit.Token) is var layout && (layout.Moves.Count > 0
                || layout.Topics.Single().Partitions.Count(each => each.Replicas[0].Value == 2) != partitions))
            {
                await Task.Delay(10, limit.Token);
            }
        }
    }

    [Fact]
    public async Task Many_partitions_with_one_cause_are_summarized_in_the_text_only()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(3, Token);
        await cluster.CreateTopicAsync("t", 24, Token);
        await cluster[3].KillAsync();
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        string text;
        while (!(text = await RunAsync("health")).Contains("\n24  "))
            Assert.False(limit.IsCancellationRequested, text);

        Assert.StartsWith("broker 3 is down", text);
        Assert.Matches("^24 +1 +t/0 +down on broker 3; no other broker", Assert.Single(RowsOf(text)));
        Assert.Equal(24, RowsOf(await RunAsync("health", "--all")).Length);
        JsonNode json = JsonNode.Parse(await RunAsync("health", "--format", "json"))!;
        Assert.Equal(24, json["partitions"]!.AsArray().Count);
        ILookup<string, JsonNode?> failures = json["failures"]!.AsArray().ToLookup(each => $"{each!["condition"]}");
        Assert.Equal(3, (int)Assert.Single(failures["broker_down"])!["broker"]!);
        Assert.Equal(24, failures["partition_degraded"].Count(each => $"{each!["topic"]}" == "t"));
        Assert.Contains("See `broker runbook partition_degraded`", text);
        Assert.Contains("such partitions)", await RunAsync("can-stop", "1"));

        static string[] RowsOf(string text) => [.. text.Split('\n').Where(line => line.Contains("t/"))];

        async Task<string> RunAsync(params string[] words) =>
            (await cli.RunAsync(["cluster", .. words, "-b", cluster.BootstrapServers])).Output;
    }

    [Fact]
    public async Task Log_levels_are_set_and_reset()
    {
        Assert.Equal("DEBUG", await LevelAsync("--set", "Broker=debug"));
        Assert.NotEqual("DEBUG", await LevelAsync("1", "--reset", "Broker"));
        CliResult refused = await cli.RunAsync("cluster", "log-level", "--set", "loud");
        Assert.Equal((1, true), (refused.Code, refused.Error.Contains("not a log level")));

        async Task<string?> LevelAsync(params string[] words) => (string?)JsonNode.Parse(
            (await cli.RunAsync(["cluster", "log-level", .. words, "--format", "json"])).Success())![0]!["level"];
    }
}
