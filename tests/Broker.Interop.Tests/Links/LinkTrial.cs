using System.Diagnostics;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Broker.Chaos.Clusters;
using Broker.Chaos.Harness.Clients;
using Broker.Chaos.Network;
using Broker.Chaos.Sweeps;
using Broker.Client;
using Broker.Client.Replicas;
using Broker.Client.Voters;
using Broker.Interop.Tests.Clients;
using Broker.Model;
using Xunit;
using AdminClientBuilder = Confluent.Kafka.AdminClientBuilder;
using IAdminClient = Confluent.Kafka.IAdminClient;

namespace Broker.Interop.Tests.Links;

/// <summary>Breaks the links of one pattern, checks what a healthy majority promises, and heals them.</summary>
/// <param name="cluster">Healthy, with its usual leaders.</param>
/// <param name="running">Clients that were started before the fault.</param>
internal sealed class LinkTrial(LinkCluster cluster, IReadOnlyList<SteadyClients> running)
{
    /// <summary>The environment variable with a regular expression that selects patterns by name.</summary>
    private const string Variable = "BROKER_LINK_PATTERNS";

    private const int LogLines = 120;
    private const int PatternsOfThree = 64;
    private const int PatternsPerBatch = 16;

    /// <summary>Longer than the broker session and the rebuild delay together, and than a peer's timeout.</summary>
    private static readonly TimeSpan Hold = 4 * LinkCluster.Timer;

    private readonly List<SteadyClients> _new = [];
    private readonly List<string> _failures = [];
    private readonly List<string> _durations = [];
    private IReadOnlyList<BrokerDescription> _brokers = [];

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public static string Selector { get; } = Environment.GetEnvironmentVariable(Variable) ?? "";

    /// <summary>The batches that have a selected pattern. Without any, the first one reports that.</summary>
    public static TheoryData<int> BatchesOfThree(LinkFault fault) =>
    [
        .. Enumerable.Range(0, PatternsOfThree / PatternsPerBatch)
            .Where(batch => BatchOfThree(fault, batch).Any(IsSelected)).DefaultIfEmpty(),
    ];

    public static IEnumerable<LinkPattern> BatchOfThree(LinkFault fault, int batch) => Enumerable
        .Range(batch * PatternsPerBatch, PatternsPerBatch).Select(number => LinkPattern.OfThree(fault, number));

    /// <summary>Runs the patterns on one cluster in a sandbox, and goes on after one has failed.</summary>
    /// <param name="all">Enumerated as they run, so that a search can end in time.</param>
    public static Task RunAsync(int brokers, IEnumerable<LinkPattern> all)
    {
        IEnumerable<LinkPattern> patterns = all.Where(IsSelected);
        Requires.That(patterns.Any(), $"a pattern that {Variable} selects");
        return Sandboxed.RunAsync(async folder =>
        {
            await using LinkCluster cluster = await LinkCluster.CreateAsync(folder, brokers);
            await cluster.StartAsync();
            await using var sdk = new SteadyClients("running", cluster.Libraries[0], cluster, cluster.Partitions);
            await using var stock = new SteadyClients("running", cluster.Libraries[1], cluster, cluster.Partitions);
            List<string> failed = [];
            foreach (LinkPattern pattern in patterns)
            {
                if (!await new LinkTrial(cluster, [sdk, stock]).PassesAsync(pattern))
                    failed.Add(pattern.Name);
            }

            Assert.True(failed.Count == 0, $"failed: {string.Join(", ", failed)}");
        });
    }

    private static bool IsSelected(LinkPattern pattern) => Regex.IsMatch(pattern.Name, Selector);

    private async Task<bool> PassesAsync(LinkPattern pattern)
    {
        int[] logged = [.. cluster.Brokers.Nodes.Select(node => File.ReadLines(node.LogFile).Count())];
        int leader = await PrepareAsync(pattern);
        DateTime began = DateTime.UtcNow;
        await cluster.Filter.BreakAsync(pattern.Fault, cluster.Pattern.Broken);
        await Task.Delay(Hold, Token);
        await Task.WhenAll(cluster.Filter.AssertBrokenAsync(), CheckFaultAsync());
        await CheckAsync("rest", RestAsync);

        DateTime healed = DateTime.UtcNow;
        await cluster.Filter.HealAsync();
        await CheckAsync("healing", HealAsync);
        await CheckAsync("closing", () => Task.WhenAll(_new.Select(clients => clients.DisposeAsync().AsTask())));
        await CheckAsync("records", () => cluster.Ledger.VerifyAsync(cluster.Libraries[0]));

        ITestOutputHelper output = TestContext.Current.TestOutputHelper!;
        output.WriteLine(
            $"{(_failures.Count == 0 ? "passed" : "FAILED")} {cluster.Pattern} from {began:HH:mm:ss} to "
            + $"{healed:HH:mm:ss}, metadata leader {leader}, available [{string.Join(',', cluster.Available)}]: "
            + string.Join(", ", _durations));
        _failures.ForEach(output.WriteLine);
        foreach (Node node in cluster.Brokers.Nodes.Where(_ => _failures.Count > 0))
        {
            IEnumerable<string> lines = File.ReadLines(node.LogFile).Skip(logged[node.Id - 1]).Take(LogLines);
            output.WriteLine($"broker {node.Id}:\n{string.Join('\n', lines)}");
        }

        return _failures.Count == 0;
    }

    /// <returns>The metadata leader.</returns>
    private async Task<int> PrepareAsync(LinkPattern pattern)
    {
        await cluster.ArrangeAsync();
        _brokers = (await cluster.Client.Admin.DescribeClusterAsync(Token)).Brokers;
        BrokerId leader = BrokerId.None;
        await Outcome.UntilAsync("the metadata has a leader", async () =>
            (leader = (await cluster.Client.Quorum.DescribeAsync(Token)).Leader) == BrokerId.None ? "none" : null);
        cluster.Pattern = pattern.Place(leader.Value);

        // This also ends the transactions on partitions that are about to lose their majority.
        await ProgressAsync(running, cluster.Partitions);
        foreach (SteadyClients clients in running)
            clients.ConsumerError = null;
        return leader.Value;
    }

    private async Task CheckFaultAsync()
    {
        int[] available = [.. cluster.Available];
        if (available.Length > 0)
            _new.AddRange(cluster.Libraries.Select(library => new SteadyClients("new", library, cluster, available)));
        await Task.WhenAll(
            CheckAsync("running", () => ProgressAsync(running, available)),
            CheckAsync("new", () => ProgressAsync(_new, available)),
            cluster.HasMetadataQuorum ? CheckAsync("admin and readiness", AdministerAsync) : Task.CompletedTask,
            cluster.Pattern.Broken.Count > 0 ? CheckAsync("health", ReportAsync) : Task.CompletedTask);
        if (available.Length == cluster.Size)
        {
            _failures.AddRange(running.Where(clients => clients.ConsumerError is not null)
                .Select(clients => $"a running consumer gave up: {clients.ConsumerError}"));
        }
    }

    private async Task CheckAsync(string name, Func<Task> check)
    {
        long started = Stopwatch.GetTimestamp();
        try
        {
            await check();
            lock (_failures)
                _durations.Add($"{name} {Stopwatch.GetElapsedTime(started).TotalSeconds:0.0} s");
        }
        catch (TimeoutException timeout)
        {
            lock (_failures)
                _failures.Add($"{name}: {timeout.Message}");
        }
    }

    private Task ProgressAsync(IEnumerable<SteadyClients> clients, IEnumerable<int> partitions)
    {
        long now = cluster.Ledger.Values.Next();
        return Outcome.UntilAsync("all clients make progress", () => Task.FromResult(
            Join(clients.SelectMany(each => each.StalledSince(now, partitions)))));
    }

    private async Task AdministerAsync()
    {
        // Each attempt has a new name, so that a request that always times out cannot pass.
        string topic = "";
        using IAdminClient admin =
            new AdminClientBuilder(cluster.Librdkafka.Settings()).SetLogHandler(RdkafkaLog.Ignore).Build();
        await CreateAsync("librdkafka", () => admin.CreateTopicsAsync(
            [new() { Name = topic, NumPartitions = 1, ReplicationFactor = 1 }],
            new() { RequestTimeout = TimeSpan.FromSeconds(10) }));
        await CreateAsync("the SDK", () => cluster.Client.Admin.CreateTopicAsync(
            topic, new() { Partitions = 1, ReplicationFactor = 1 }, Token));
        await Outcome.UntilAsync("only the brokers that should serve are ready", async () =>
        {
            Node[] ready = await cluster.Brokers.Nodes.ToAsyncEnumerable()
                .Where(async (node, _) => await cluster.Brokers.IsReadyAsync(node)).ToArrayAsync(Token);
            Node[] current = [.. ready.Where(node => !cluster.ServesWithoutQuorum(node.Id))];
            return Join(
            [
                current.Length == 0 ? "no broker that reaches the metadata quorum is ready" : null,
                .. cluster.Brokers.Nodes.Except(ready).Where(node => cluster.ServesWithoutQuorum(node.Id))
                    .Select(node => $"broker {node.Id} is not ready, although its side has half of the brokers"),
                .. await Task.WhenAll(current.Select(node => FindStaleAsync(node, topic))),
            ]);
        });

        Task CreateAsync(string name, Func<Task> create) => Outcome.UntilAsync($"{name} creates a topic", async () =>
        {
            topic = $"created-{cluster.Ledger.Values.Next()}";
            await create();
            return null;
        });
    }

    private async Task<string?> FindStaleAsync(Node node, string created)
    {
        JsonNode metadata = await new Kcat($"{node.Addresses.ClientAdvertised}").ListAsync();
        JsonArray topics = metadata["topics"]!.AsArray();
        return topics.All(topic => (string?)topic!["topic"] != created)
            ? $"broker {node.Id} is ready without topic {created}"
            : Join(
                from topic in topics
                where LinkCluster.Topics.Contains((string)topic["topic"]!)
                from partition in topic["partitions"]!.AsArray()
                where (int)partition["leader"]! < 0 && cluster.ConnectedToVoters.Contains((int)partition["partition"]!)
                select $"broker {node.Id} is ready without a leader of {topic["topic"]}-{partition["partition"]}");
    }

    private Task ReportAsync()
    {
        string ends = string.Join('|', cluster.Pattern.Broken.Select(link => $"{link.From}|{link.To}"));
        return Outcome.UntilAsync("health names a broker of a broken link", async () =>
            await cluster.FindProblemsAsync() is var problems
            && problems.Any(problem => Regex.IsMatch(problem, $@"\b(broker|voter)s? \(?({ends})\b"))
                ? null
                : Join(problems) ?? "it reports no problem");
    }

    // Requires a period without an election that is longer than the timers that move leadership.
    private Task RestAsync()
    {
        TopicPartition[] partitions =
            [.. LinkCluster.Topics.SelectMany(topic => cluster.Available.Select(i => new TopicPartition(topic, i)))];
        Dictionary<string, int> terms = [];
        (string Name, long At) last = ("", Stopwatch.GetTimestamp());
        return partitions.Length == 0 ? Task.CompletedTask : Outcome.UntilAsync("leadership comes to rest", async () =>
        {
            ReplicaSurvey survey = await cluster.Client.Replicas.SurveyAsync(_brokers, partitions, Token);
            foreach (TopicPartition partition in partitions)
                Observe($"{partition}", survey.LeaderOf(partition)?.Term);
            if (cluster.HasMetadataQuorum)
            {
                // A broker that is cut off may respond, and knows no leader.
                QuorumDescription quorum = await cluster.Client.Quorum.DescribeAsync(Token);
                Observe("the metadata", quorum.Leader == BrokerId.None ? Term.Zero : quorum.Epoch);
            }

            return Stopwatch.GetElapsedTime(last.At) > 2 * LinkCluster.Timer ? null : $"{last.Name} holds elections";
        });

        void Observe(string name, Term? term)
        {
            if (term is null || term.Value.Value > terms.GetValueOrDefault(name, -1))
                (terms[name], last) = (term?.Value ?? -1, (name, Stopwatch.GetTimestamp()));
        }
    }

    private async Task HealAsync()
    {
        await Outcome.UntilAsync("the cluster is healthy again", async () =>
            Join(cluster.Brokers.Nodes.Where(node => !node.IsRunning).Select(node => $"broker {node.Id} has exited"))
            ?? (await cluster.Brokers.AreReadyAsync() ? Join(await cluster.FindProblemsAsync()) : "one is not ready"));
        await ProgressAsync(running, cluster.Partitions);
    }

    private static string? Join(IEnumerable<string?> obstacles) =>
        string.Join("\n  ", obstacles.OfType<string>()) is { Length: > 0 } text ? text : null;
}
