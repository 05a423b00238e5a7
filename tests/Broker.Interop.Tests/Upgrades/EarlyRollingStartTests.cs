using System.Text.Json.Nodes;
using Broker.Interop.Tests.Clients;
using Broker.Interop.Tests.Cluster;
using Xunit;

namespace Broker.Interop.Tests.Upgrades;

/// <summary>This version starts on the directories of a cluster that runs an old release at feature level 12.</summary>
public abstract class EarlyRollingStartTests(string release)
{
    private static readonly string[] Topics = ["replicated", "single"];

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_rolling_start_waits_and_changes_nothing_until_the_last_old_broker_stops()
    {
        string old = await UpgradeTests.ExecutableOfAsync(release);
        await using ProcessCluster cluster = await StartAsync(old);
        (BrokerProcess first, BrokerProcess second) = (cluster.Broker(1), cluster.Broker(2));
        var check = await Assert.ThrowsAsync<StockClientException>(() => ChildProcess.RunAsync(
            Tree.Executable, ["config", "check", "--strict", "--config", $"{cluster.DataOf(1)}.json"]));
        Assert.Contains("at feature level 12, but a rolling upgrade needs level 13", check.Message);

        var restart = await Assert.ThrowsAsync<StockClientException>(
            () => ChildProcess.RunAsync(
                Tree.Executable, ["deploy", "restart", "-b", cluster.Bootstrap, "--", "false", "{id}"]));
        Assert.Contains("feature level 12", restart.Message);

        await first.StopAsync();
        string[] logs = LogsOf(cluster, first);
        first.Start();
        await UntilWaitingAsync(first, "brokers 2, 3");

        // The broker must not serve its single replica, as it would after a full stop without the quorum.
        await UntilLoggedAsync(first, "cannot start without the metadata quorum: a broker with an older release");
        await RunAsync(old, cluster, "topic", "create", "meanwhile", "-p", "1", "-r", "2");
        Assert.Equal(logs, LogsOf(cluster, first));

        // Two voters of this version elect a leader, which waits as well.
        await second.StopAsync();
        int[] printed = [first.Printed.Length, second.Printed.Length];
        second.Start();
        await Deadline.UntilAsync("a metadata leader of this version", Round.Limit, () => Task.FromResult(
            (first.Printed[printed[0]..] + second.Printed[printed[1]..]).Contains("Elected metadata leader")));
        await UntilWaitingAsync(first, "broker 3");
        await UntilWaitingAsync(second, "broker 3");

        await RestartAsync(old, first, second);
        await AssertServesAsync(cluster, level: 12);

        await RestartAsync(Tree.Executable, first, second);
        await UntilWaitingAsync(first, "broker 3");
        await RestartAsync(Tree.Executable, cluster.Broker(3));
        await AssertServesAsync(cluster, level: 13);
    }

    [Fact]
    public async Task After_a_full_stop_a_broker_serves_without_the_quorum_and_then_keeps_old_releases_out()
    {
        string old = await UpgradeTests.ExecutableOfAsync(release);
        await using ProcessCluster cluster = await StartAsync(old);
        BrokerProcess first = cluster.Broker(1);
        await Task.WhenAll(cluster.Brokers.Select(broker => broker.StopAsync()));

        first.Start();
        await cluster.WaitUntilReadyAsync();
        Assert.Contains("Starting without the metadata quorum", first.Printed);
        Assert.Equal("single\n", await ReadAsync(first.Client, "single"));
        await first.StopAsync();
        var refusal = await Assert.ThrowsAsync<StockClientException>(
            () => ChildProcess.RunAsync(old, ["serve", "--config", $"{cluster.DataOf(1)}.json"]));
        Assert.Contains("format 3, written by a newer version", refusal.Message);

        await RestartAsync(Tree.Executable, [.. cluster.Brokers]);
        await AssertServesAsync(cluster, level: 13);
        await Deadline.UntilAsync("a format that 1.4.0 opens", Round.Limit, async () =>
            (int)JsonNode.Parse(await File.ReadAllTextAsync($"{cluster.DataOf(1)}/meta.json", Token))!["format"]! < 3);
    }

    /// <summary>Each topic has one record with its name. Only broker 1 has the topic "single".</summary>
    private static async Task<ProcessCluster> StartAsync(string old)
    {
        ProcessCluster cluster = await ProcessCluster.StartAsync(executable: old, configure: settings =>
        {
            settings["metadata.founding.level"] = 12;
            settings["balancer.enable"] = false;
            settings.Remove("min.insync.replicas");
        });
        try
        {
            await RunAsync(old, cluster, "topic", "create", "replicated", "-p", "1", "-r", "3");
            await RunAsync(old, cluster, "topic", "create", "single", "-p", "1", "-r", "1");
            await RunAsync(old, cluster, "cluster", "reassign", "single/0", "-r", "1");
            foreach (string topic in Topics)
                await ChildProcess.RunAsync("kcat", ["-b", cluster.Bootstrap, "-P", "-t", topic], $"{topic}\n");
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    private static Task<string> RunAsync(string executable, ProcessCluster cluster, params string[] arguments) =>
        ChildProcess.RunAsync(executable, [.. arguments, "-b", cluster.Bootstrap]);

    private static async Task RestartAsync(string executable, params BrokerProcess[] brokers)
    {
        foreach (BrokerProcess broker in brokers)
        {
            await broker.StopAsync();
            broker.Start(executable);
        }
    }

    private static Task UntilLoggedAsync(BrokerProcess broker, string text) => Deadline.UntilAsync(
        $"broker {broker.Id} to log '{text}'", Round.Limit, () => Task.FromResult(broker.Printed.Contains(text)));

    /// <summary>The broker's readiness and its log name the old brokers and the remedy.</summary>
    private static async Task UntilWaitingAsync(BrokerProcess broker, string oldBrokers)
    {
        string reason = $"at feature level 12, and an older release is running on {oldBrokers}. Stop all brokers";
        await UntilLoggedAsync(broker, reason);
        using var http = new HttpClient();
        await Deadline.UntilAsync($"broker {broker.Id} to report that it waits", Round.Limit, async () =>
        {
            try
            {
                using HttpResponseMessage response = await http.GetAsync($"http://{broker.Http}/health/ready", Token);
                Assert.False(response.IsSuccessStatusCode);
                return (await response.Content.ReadAsStringAsync(Token)).Contains(reason);
            }
            catch (HttpRequestException)
            {
                // The log line was that of an earlier process.
                return false;
            }
        });
    }

    private static async Task AssertServesAsync(ProcessCluster cluster, int level)
    {
        await cluster.WaitUntilReadyAsync();
        JsonNode features = JsonNode.Parse(await cluster.RunAsync("cluster", "features", "--format", "json"))!;
        Assert.Equal(level, (int)features["level"]!);
        foreach (string topic in Topics)
            Assert.Equal($"{topic}\n", await ReadAsync(cluster.Bootstrap, topic));
    }

    private static Task<string> ReadAsync(string bootstrap, string topic) =>
        ChildProcess.RunAsync("kcat", ["-b", bootstrap, "-Ceq", "-t", topic]);

    /// <summary>The name, time and length of every file that identifies the directory or holds records.</summary>
    private static string[] LogsOf(ProcessCluster cluster, BrokerProcess broker) =>
    [
        .. from path in Directory.GetFiles($"{cluster.DataOf(broker.Id)}/topics", "*", SearchOption.AllDirectories)
               .Append($"{cluster.DataOf(broker.Id)}/meta.json").Append($"{cluster.DataOf(broker.Id)}/metadata.copy")
           let file = new FileInfo(path)
           orderby path
           select $"{path} {file.LastWriteTimeUtc:O} {file.Length}",
    ];
}

/// <summary>A cluster of 1.4.0 that was never finalized.</summary>
public sealed class UnfinalizedReleaseTests() : EarlyRollingStartTests("1.4.0");

[Trait("Tier", "Full")]
public sealed class OldReleaseTests() : EarlyRollingStartTests("1.3.0");
