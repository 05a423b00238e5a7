using System.Text.RegularExpressions;
using Broker.Chaos.Clusters;
using Broker.Chaos.Harness;
using Broker.Chaos.Histories;
using Broker.Chaos.Network;
using Broker.Client;
using Xunit;

namespace Broker.Chaos.Tests.Commands;

/// <summary><c>broker chaos verify</c> against brokers that the test starts.</summary>
public sealed class VerifyCommandTests : IAsyncDisposable
{
    private const string Foreign = "chaos-queue-0";

    private readonly string _folder = Directory.CreateTempSubdirectory("chaos-verify-").FullName;
    private readonly Dictionary<string, string> _settings = [];
    private ProxyNetwork? _network;
    private NodeCluster? _cluster;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public async ValueTask DisposeAsync()
    {
        await (_cluster?.DisposeAsync() ?? ValueTask.CompletedTask);
        await (_network?.DisposeAsync() ?? ValueTask.CompletedTask);
        RunFoldersAttribute.DeleteUnlessFailed(_folder);
    }

    [Fact]
    public Task Ctrl_C_heals_the_fault_and_cleans_up() => A_signal_heals_the_fault_and_cleans_up("INT", "group");

    [Theory]
    [InlineData("TERM", "bank")]
    [InlineData("HUP", "share")]
    [Trait("Tier", "Full")]
    public async Task A_signal_heals_the_fault_and_cleans_up(string signal, string workload)
    {
        using ChaosProcess chaos = new($"{await StartAsync(1)} -w {workload} --rate 50", """
            faults:
              mark:
                inject: echo "$CHAOS_BROKER_ID" >injected
                heal: [mv, injected, healed]
            steps:
              - { fault: mark, target: coordinator, for: 1h }
            """);
        await chaos.UntilAsync("the fault", () => Task.FromResult(File.Exists(chaos.PathOf("injected"))));

        await chaos.SignalAsync(signal);

        await chaos.ExpectAsync(130);
        Assert.Equal("1\n", File.ReadAllText(chaos.PathOf("healed")));
        Assert.Equal(signal == "INT", chaos.Printed.Contains("report.html", StringComparison.Ordinal));
        await AssertCleanAsync();
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task A_failed_inject_is_healed_and_skips_the_other_steps()
    {
        using ChaosProcess chaos = new(await StartAsync(1), """
            repeat: 3
            faults:
              broken: { inject: echo no access; exit 3, heal: echo once >>healed }
            steps:
              - fault: broken
            """);

        await chaos.ExpectAsync(2);

        Assert.Matches("(?s)exited with code 3.*no access", chaos.Failures["fault-failed"]);
        Assert.Equal("once\n", File.ReadAllText(chaos.PathOf("healed")));
        await AssertCleanAsync();
    }

    [Theory]
    [InlineData("true", "true", 2)]
    [InlineData("kill -STOP $(cat $PIDS/$CHAOS_BROKER_ID)", "kill -CONT $(cat $PIDS/$CHAOS_BROKER_ID)", 0)]
    [Trait("Tier", "Full")]
    public async Task A_scenario_passes_only_if_its_fault_took_effect(string inject, string heal, int code)
    {
        string verify = await StartAsync(3);
        foreach (Node node in _cluster!.Nodes)
            File.WriteAllText(Path.Combine(_folder, $"{node.Id}"), $"{node.ProcessId}");
        using ChaosProcess chaos = new($"{verify} --rate 30 --require-failover", $"""
            faults:
              stop:
                inject: 'PIDS={_folder}; {inject}'
                heal: 'PIDS={_folder}; {heal}'
            steps:
              - wait: 3s
              - fault: stop
            """);

        await chaos.ExpectAsync(code);

        Assert.Equal(code == 0 ? [] : ["fault-without-effect", "no-failover"], chaos.Failures.Keys.Order());
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task The_recovery_limit_is_suspended_if_min_insync_replicas_needs_the_target()
    {
        _settings["min.insync.replicas"] = "3";
        string verify = await StartAsync(3);
        foreach (string topicConfig in (string[])["", " --topic-config min.insync.replicas=2"])
        {
            using ChaosProcess chaos = new($"{verify} --report out{topicConfig}", """
                faults: { none: { inject: exit 1 } }
                steps: [{ fault: none }]
                """);

            await chaos.ExpectAsync(2);

            string history = File.ReadAllText(chaos.PathOf("out/history.jsonl"));
            Assert.Matches($"(?s){Functions.ClientsReady}.*{Functions.Start}none", history);
            Assert.Equal(topicConfig.Length == 0, history.Contains(Functions.MajorityLost, StringComparison.Ordinal));
        }
    }

    [Theory]
    [InlineData(3, 1)]
    [InlineData(2, 0)]
    [Trait("Tier", "Full")]
    public async Task A_kill_just_before_Ctrl_C_fails_only_a_cluster_whose_writes_do_not_resume(int minInSync, int code)
    {
        _settings["min.insync.replicas"] = $"{minInSync}";
        string verify = await StartAsync(3);
        using ChaosProcess workload = new($"{verify} --time 10m --rate 50");
        using ChaosProcess canary = new($"{verify} --canary --listen 127.0.0.1:0");
        await workload.UntilPrintedAsync("inject your faults now");
        await canary.UntilPrintedAsync("partitions of");

        await _cluster![1].KillAsync();
        await (code == 1 ? canary.UntilPrintedAsync("write failed") : Task.CompletedTask);
        await Task.WhenAll(workload.SignalAsync("INT"), canary.SignalAsync("INT"));

        await Task.WhenAll(workload.ExpectAsync(code == 0 ? 130 : code), canary.ExpectAsync(code));
        Assert.Equal(code == 1, workload.Failures.ContainsKey("writes-stopped"));
    }

    [Fact]
    public async Task The_canary_exports_an_outage_and_its_end()
    {
        using ChaosProcess chaos = new($"{await StartAsync(1)} --canary --listen 127.0.0.1:0");
        await chaos.UntilPrintedAsync("partitions of");
        string url = Regex.Match(chaos.Printed, @"http://\S+").Value;
        using HttpClient http = new(new SocketsHttpHandler { UseProxy = false });
        Task UntilAsync(string name, string value) => chaos.UntilAsync(name, async () => Regex.IsMatch(
            await http.GetStringAsync(url, Token), $@"(?m)^broker_canary_{name}(\{{.*\}})? {value}"));
        await UntilAsync("records_verified_total", "[1-9]");

        await _cluster![1].KillAsync();
        await UntilAsync("available", "0");
        await _cluster[1].StartAsync();
        await UntilAsync("available", "1");

        await UntilAsync("unavailable_seconds_total", "[1-9]");
        await UntilAsync("end_to_end_latency_seconds_count", "[1-9]");
        await UntilAsync("write_latency_seconds_count", "[1-9]");
        await UntilAsync("records_lost_total", "0");
        await chaos.SignalAsync("TERM");
        await chaos.ExpectAsync(0);
        await AssertCleanAsync();
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task A_broker_that_acknowledges_before_its_quorum_fails_the_workload_and_the_canary()
    {
        string project = Path.Combine(Tree.Root, "jepsen-style-tests", "Broken", "broken-broker.proj");
        const string Build = """. "$0/scripts/lib/build.sh"; dotnet_isolated build "$1" --no-restore -t:BuildBroken""";

        // The compiler must not starve the clusters of the tests that run beside this one.
        await Tool.RunAsync("nice", ["-n", "19", "bash", "-c", Build, Tree.Root, project]);
        string broken = Path.Combine(Tree.Root, ".build", "broken", "src/Broker.Cli/bin/Release/net10.0/broker");
        string verify = await StartAsync(3, "env", "BROKER_BUG=acknowledged-before-quorum", broken);
        using ChaosProcess workload = new($"{verify} --time 10m --rate 200");
        using ChaosProcess canary = new($"{verify} --canary --rate 100 --listen 127.0.0.1:0");
        await workload.UntilPrintedAsync("inject your faults now");
        await canary.UntilPrintedAsync("partitions of");

        // The operator isolates each broker in turn. An isolated leader goes on acknowledging writes.
        int[] ids = [1, 2, 3];
        foreach (int id in ids)
        {
            await _network!.CutAsync(
                [.. ids.Except([id]).SelectMany(other => (Link[])[new(id, other), new(other, id)])]);
            await Task.Delay(TimeSpan.FromSeconds(5), Token);
            await _network.CutAsync([]);
            Assert.Null(await _cluster!.FindMissingAsync(Token));
        }

        await Task.WhenAll(workload.SignalAsync("INT"), canary.SignalAsync("INT"));
        await Task.WhenAll(workload.ExpectAsync(1), canary.ExpectAsync(1));
        Assert.NotEmpty(workload.Failures.Keys.Intersect(["lost-write", "unseen", "inconsistent-offsets"]));
        Assert.Contains("records were lost", canary.Printed, StringComparison.Ordinal);
    }

    /// <returns>The first arguments of the command.</returns>
    private async Task<string> StartAsync(int brokers, params string[] executable)
    {
        Dictionary<string, string> settings = new(_settings)
        {
            ["offsets.topic.replication.factor"] = $"{brokers}",
            ["transaction.state.log.replication.factor"] = $"{brokers}",
        };
        _network = await ProxyNetwork.CreateAsync(brokers);
        _cluster = new(_folder, brokers, _network, executable is [] ? [Tree.Broker] : executable, brokers, settings);
        await _cluster.StartAsync(Token);
        await using BrokerClient client = BrokerClient.Create(_cluster.Connection);
        await client.Admin.CreateTopicAsync(Foreign, new TopicSettings(), Token);
        return $"verify -b {_cluster.Bootstrap}";
    }

    private async Task AssertCleanAsync()
    {
        await using BrokerClient client = BrokerClient.Create(_cluster!.Connection);
        IEnumerable<TopicDescription> topics = await client.Admin.ListTopicsAsync(Token);
        Assert.Equal([Foreign], topics.Where(topic => !topic.IsInternal).Select(topic => topic.Name));
        Assert.Empty((await client.Groups.ListAsync(Token)).Groups);
    }
}
