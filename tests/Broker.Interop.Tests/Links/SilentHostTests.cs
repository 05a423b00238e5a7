using System.Diagnostics;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Broker.Chaos.Clusters;
using Broker.Chaos.Network;
using Broker.Client;
using Broker.Interop.Tests.Clients;
using Broker.Model;
using Xunit;
using PartitionDescription = Broker.Client.PartitionDescription;

namespace Broker.Interop.Tests.Links;

/// <summary>Stock clients with the settings of docs/develop/client-timeouts.md, and the loss of a host.</summary>
public sealed class SilentHostTests : IDisposable
{
    /// <summary>Below the clients' default timeouts, which would otherwise pass the test.</summary>
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(25);

    private static readonly string[] Python = [StockClients.Python, Path.Combine(Tree.Suite, "python", "steady.py")];
    private static readonly string[] NewLibrdkafka = ["env", $"LD_PRELOAD={BundledLibrdkafka.Bundled}", .. Python];
    private static readonly string[] NodeJs = [StockClients.Node, Path.Combine(Tree.Suite, "node", "steady.mjs")];

    private readonly Dictionary<string, SteadyScript> _clients = [];

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    [Trait("Tier", "Full")]
    public Task Stock_clients_resume_after_a_host_dies_silently()
    {
        StockClients.RequireAll();
        StockClients.RequireScript("qpid_proton.py");
        return Sandboxed.RunAsync(RunAsync);
    }

    // The lost hosts are the majority of another partition, so they look like the other side of a split.
    [Fact]
    [Trait("Tier", "Full")]
    public Task Librdkafka_resumes_writing_after_two_of_five_hosts_die_silently()
    {
        StockClients.RequireAll();
        return Sandboxed.RunAsync(async folder =>
        {
            await using NamespaceNetwork network = await NamespaceNetwork.CreateAsync(5);
            await using NodeCluster cluster = new(folder, 5, network, [Tree.Executable]);
            await cluster.StartAsync(Token);
            await using BrokerClient client = BrokerClient.Create(cluster.Connection);
            await PlaceAsync(client, "far", [3, 4, 5]);
            await PlaceAsync(client, "wide", [4, 1, 2], [5, 2, 3], [1, 2, 3]);
            _clients["rdkafka"] = new SteadyScript(
                "rdkafka", [.. NewLibrdkafka, "librdkafka", cluster.Bootstrap, "rdkafka", "{}", "wide:3"], 3,
                operation => operation.StartsWith("write", StringComparison.Ordinal));
            await Outcome.UntilAsync("the producer works", () => Task.FromResult(FindStalled(0)));

            int[] victims = [4, 5];
            await Task.WhenAll(victims.Select(victim => network.DropAsync(victim, percent: 100)));
            await Task.WhenAll(victims.Select(victim => cluster[victim].KillAsync()));
            await UntilResumedAsync();

            foreach (int victim in victims)
                Assert.True(await network.StopDroppingAsync(victim) > 0, "no packet was dropped");
        });
    }

    public void Dispose()
    {
        foreach (SteadyScript client in _clients.Values)
            client.Dispose();
    }

    private static async Task PlaceAsync(BrokerClient client, string topic, params int[][] replicas)
    {
        await client.Admin.CreateTopicAsync(topic, new() { Partitions = replicas.Length }, Token);
        foreach ((int partition, int[] brokers) in replicas.Index())
            await client.Admin.ReassignAsync(topic, partition, [.. brokers.Select(id => new BrokerId(id))], Token);
        await Outcome.UntilAsync($"{topic} has its replicas and leaders", async () =>
            (await client.Admin.DescribeTopicAsync(topic, Token)).Partitions.All(each =>
                each.Replicas.Select(id => id.Value).SequenceEqual(replicas[each.Index])
                && each.Leader == each.Replicas[0])
                ? null
                : "they are still moving");
    }

    private static string PublishedSettings(string library)
    {
        string row = File.ReadLines(Path.Combine(Tree.Root, "docs", "develop", "client-timeouts.md"))
            .First(line => Regex.IsMatch(line, $@"^\|[^|]*{library}", RegexOptions.IgnoreCase));
        JsonObject settings = [];
        foreach (Match setting in Regex.Matches(row.Split('|')[2], "`([^=`]+)=([^`]+)`"))
            settings[setting.Groups[1].Value] = JsonNode.Parse(setting.Groups[2].Value.ToLowerInvariant());
        Assert.NotEmpty(settings);
        return settings.ToJsonString();
    }

    private async Task RunAsync(string folder)
    {
        await using NamespaceNetwork network = await NamespaceNetwork.CreateAsync(3);
        Dictionary<string, string> settings = new()
        {
            ["offsets.topic.num.partitions"] = "3",
            ["log.scrub.interval.ms"] = "3600000",
        };
        await using NodeCluster cluster = new(folder, 3, network, [Tree.Executable], settings: settings);
        IReadOnlyList<HostAndPort> amqp = cluster.EnableAmqp();
        await cluster.StartAsync(Token);
        await using BrokerClient client = BrokerClient.Create(cluster.Connection);

        // The clients of "lone" may have no connection to a surviving broker.
        await client.Admin.CreateTopicAsync("wide", new() { Partitions = 3 }, Token);
        await client.Admin.CreateTopicAsync("lone", new() { Partitions = 1 }, Token);
        foreach (string queue in (string[])["proton", "rhea"])
            await client.Queues.CreateAsync(queue, new() { Partitions = 3 }, Token);
        int victim = (await DescribeAsync("lone"))[0].Replicas[0].Value;
        StartClients(cluster.Bootstrap, $"{amqp[victim - 1]},{amqp[victim % 3]}");
        await Outcome.UntilAsync("all clients work", async () => FindStalled(0)
            ?? ((await DescribeAsync("lone"))[0].Leader.Value == victim
                && (await DescribeAsync("wide")).DistinctBy(each => each.Leader).Count() == 3
                ? null
                : "the preferred replicas do not lead"));

        await network.DropAsync(victim, percent: 100);
        await cluster[victim].KillAsync();
        await UntilResumedAsync();

        Assert.True(await network.StopDroppingAsync(victim) > 0, "no packet was dropped");
        Assert.Empty(_clients.ExceptBy(["kafkajs", "platformatic"], each => each.Key).SelectMany(c => c.Value.Errors));
        await AssertWrittenOnceAsync(new Kcat($"{cluster[(victim % 3) + 1].Addresses.ClientAdvertised}"));
        cluster.ThrowIfAnyExited();

        async Task<PartitionDescription[]> DescribeAsync(string name) =>
            [.. (await client.Admin.ListTopicsAsync(Token)).Single(topic => topic.Name == name).Partitions];
    }

    private static async Task AssertWrittenOnceAsync(Kcat kcat)
    {
        string values = await kcat.RunAsync(
            "-C", "-t", "wide", "-e", "-X", "fetch.wait.max.ms=1", "-X", "isolation.level=read_uncommitted");
        string[] idempotent = [.. values.Split('\n').Where(value => value.StartsWith("rd", StringComparison.Ordinal))];
        Assert.NotEmpty(idempotent);
        Assert.Distinct(idempotent);
    }

    private void StartClients(string kafka, string amqp)
    {
        Configured("rdkafka-old", Python, "librdkafka", 28);
        Configured("rdkafka-new", NewLibrdkafka, "librdkafka", 28);
        Configured("kafka-python", Python, "kafka-python", 26);
        Configured("kafkajs", NodeJs, "kafkajs", 22);
        Configured("platformatic", NodeJs, "platformatic", 22);
        Start("proton", [.. Python, "proton", amqp, "proton", PublishedSettings("proton")], 2);
        Start("rhea", [.. NodeJs, "rhea", amqp, "rhea", PublishedSettings("rhea")], 2);

        // Only the surviving brokers can make these resume.
        WithDefaults("rdkafka-old-defaults", Python, "librdkafka", 9, "^read");
        WithDefaults("rdkafka-new-defaults", NewLibrdkafka, "librdkafka", 15, "^(read|write|commit)");
        WithDefaults("kafka-python-defaults", Python, "kafka-python", 3, "^read-alone");

        void Configured(string name, string[] script, string library, int operations) =>
            Start(name, [.. script, library, kafka, name, PublishedSettings(library), "wide:3", "lone:1"], operations);

        void WithDefaults(string name, string[] script, string library, int operations, string pattern) =>
            Start(name, [.. script, library, kafka, name, "{}", "wide:3"], operations, pattern);

        void Start(string name, string[] command, int operations, string pattern = "") =>
            _clients[name] = new SteadyScript(name, command, operations, each => Regex.IsMatch(each, pattern));
    }

    private async Task UntilResumedAsync()
    {
        // Earlier reports may be of responses that the dead broker had already sent.
        long since = Stopwatch.GetTimestamp() + (3 * Stopwatch.Frequency);
        while (FindStalled(since) is not null && Stopwatch.GetElapsedTime(since) < Limit)
            await Task.Delay(200, Token);
        TestContext.Current.TestOutputHelper!.WriteLine(string.Join('\n', _clients.Values));
        if (FindStalled(since) is { } stalled)
            Assert.Fail($"these operations did not resume:\n{stalled}");
    }

    private string? FindStalled(long since) =>
        string.Join('\n', _clients.Values.SelectMany(each => each.StalledSince(since))) is [_, ..] text ? text : null;
}
