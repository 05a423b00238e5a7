using System.Net;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Broker.Client;
using Broker.Interop.Tests.Clients;
using Broker.Interop.Tests.Cluster;
using Broker.Interop.Tests.Upgrades;
using Broker.Model;
using Broker.Protocol;
using Xunit;

namespace Broker.Interop.Tests;

/// <summary>Adds schemas, connections, traffic and storage work to the state of <see cref="HeapLimitTests"/>.</summary>
[Trait("Tier", "Full")]
public sealed class FullHeapTests(ITestOutputHelper output) : IDisposable
{
    private const int IdleConnections = 800;
    private const int MinSamples = 40;
    private const int SchemaBytes = 300_000;

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);

    /// <summary>The metrics of use and size, and the most by which pressure divides the size.</summary>
    private static readonly (string Used, string Size, int MaxDivisor)[] Budgets =
    [
        ("state_used_bytes total", "state_limit_bytes total", 1),
        ("schema_registry_used_bytes", "schema_registry_limit_bytes", 1),
        ("connections", "connections_limit", 1),
        ("memory_used_bytes requests", "memory_limit_bytes requests", 8),
        ("memory_used_bytes responses", "memory_limit_bytes responses", 8),
        ("memory_used_bytes tail_cache", "memory_limit_bytes tail_cache", 8),
        ("amqp_memory_used_bytes state", "amqp_memory_limit_bytes state", 1),

        // This one has the size of the AMQP budgets.
        ("exchange_unwritten_bytes", "amqp_memory_limit_bytes state", 4),
    ];

    /// <summary>For the other budgets: a metric, and the growth that shows that the flood has reached them.</summary>
    private static readonly (string Metric, long Growth)[] Loads =
    [
        ("memory_used_bytes messages", 400_000),
        ("memory_used_bytes read_ahead", StorageFlood.RecordBytes),
        ("amqp_memory_used_bytes transit", 100_000),
        ("remote_cache_bytes", 1 << 20),
        ("remote_uploaded_bytes_total", 900_000),
        ("backup_uploaded_bytes_total", 4 << 20),
        ("replication_compaction_read_bytes_total", StorageFlood.CompactedSegmentBytes),
    ];

    private readonly string _store = Directory.CreateTempSubdirectory("full-heap-store-").FullName;
    private readonly int[] _amqp = FreePorts.Take(3);
    private readonly int[] _registry = FreePorts.Take(3);
    private readonly HttpClient _http = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public void Dispose()
    {
        _http.Dispose();
        Directory.Delete(_store, recursive: true);
    }

    [Fact]
    public async Task Brokers_push_back_when_state_and_traffic_fill_their_budgets_at_once()
    {
        await using ProcessCluster cluster = await SmallHeaps.CreateAsync(settings =>
        {
            int index = (int)settings["broker.id"]! - 1;
            settings["amqp.bind"] = $"127.0.0.1:{_amqp[index]}";
            settings["schema.registry.bind"] = $"127.0.0.1:{_registry[index]}";
            settings["http.api.enable"] = true;
            settings["remote.storage.url"] = new Uri(_store).AbsoluteUri;
            settings["remote.log.upload.interval.ms"] = 1000;
            settings["remote.log.small.uploads.per.minute"] = 0;
            settings["backup.interval.ms"] = 20_000;
            settings["log.cleaner.backoff.ms"] = 3000;
        });
        await SmallHeaps.StartAsync(cluster);
        await cluster.RunAsync("topic", "create", StateFlood.Topic, "-p", $"{SmallHeaps.Partitions}", "-r", "3");
        await cluster.RunAsync("topic", "create", TrafficFlood.Topic, "-p", $"{TrafficFlood.Partitions}", "-r", "3");
        await using BrokerClient client = await BrokerClient.ConnectAsync(ClientOptions.For(cluster.Bootstrap), Token);
        TopicId topic = (await client.Admin.DescribeTopicAsync(StateFlood.Topic, Token)).Id;
        StateFlood state = SmallHeaps.FloodOf(cluster.Brokers, topic);
        await state.CreateCoordinatorsAsync();
        await SmallHeaps.UseAsync(state, 0);

        BrokerProcess target = cluster.Broker(1);
        int schemas;
        await using (var traffic = new TrafficFlood(target, _amqp[0]))
        {
            var storage = new StorageFlood(traffic);
            await storage.PrepareAsync(client, Token);
            await traffic.PrepareAsync();
            await traffic.OpenIdleConnectionsAsync(IdleConnections);
            await traffic.FillTransientMemoryAsync();
            schemas = await FillRegistryAsync();
            await state.FillAsync(5, StateKind.SharePartitions);
            foreach (StateKind kind in SmallHeaps.Stored)
                await state.FillAsync(100, kind);
            await state.FillAsync(100, SmallHeaps.Members);
            await state.FillAsync(1, StateKind.Topics);
            await storage.FillFetchSessionsAsync();
            var stored = await BrokerMetrics.ByBudgetAsync(target, Token);
            output.WriteLine($"live heap without traffic: {stored.GetValueOrDefault("memory_live_bytes")}");

            traffic.Start();
            storage.Start();
            StartCompatibilityChecks(traffic, schemas);
            await UntilFilledAsync(target, traffic, stored, Budgets, Loads);

            var running = await BrokerMetrics.ByBudgetAsync(target, Token);
            Assert.True(TrafficFlood.IsTransientMemoryFull(running));
            storage.StartStalledWrites();
            await ChildProcess.RunAsync("kill", ["-STOP", $"{cluster.Broker(3).ProcessId}"]);
            await UntilFilledAsync(target, traffic, running, [], [("peer_dropped_total", 1)]);
            await cluster.Broker(3).KillAsync();
            await UseDespiteOverloadAsync(SmallHeaps.FloodOf(cluster.Brokers.Take(2), topic));
            int before = traffic.Produced;
            await Deadline.UntilAsync("large requests", Limit, () => Task.FromResult(traffic.Produced > before));
            output.WriteLine($"rounds of large requests: {traffic.Produced}");
            Assert.True(await IsUnderPressureAsync(target));
        }

        foreach (BrokerProcess broker in cluster.Brokers)
            await broker.KillAsync();
        await SmallHeaps.StartAsync(cluster);
        await LoadRegistryAsync(schemas);
        await SmallHeaps.UseAsync(state, 2);

        // After the restart, pressure returns with the connections, and ends once memory is freed.
        await using (var idle = new TrafficFlood(target, _amqp[0]))
        {
            await idle.OpenIdleConnectionsAsync(IdleConnections);
            await Deadline.UntilAsync("memory pressure", Limit, () => IsUnderPressureAsync(target));
            for (int i = 0; i < schemas; i++)
            {
                (await _http.DeleteAsync(SubjectUrl(i), Token)).EnsureSuccessStatusCode();
                (await _http.DeleteAsync($"{SubjectUrl(i)}?permanent=true", Token)).EnsureSuccessStatusCode();
            }
        }

        // Either schemas or client state may have filled the heap. Most of that state ends with its topic.
        await client.Admin.DeleteTopicAsync(StateFlood.Topic, Token);
        await UntilPressureEndsAsync(target);
        Assert.Equal(ErrorCode.None, await state.AddAsync(StateKind.Topics));
        foreach (BrokerProcess broker in cluster.Brokers)
        {
            Match failure = Regex.Match(broker.Printed, "(?im)^.*out ?of ?memory(?s).{0,4000}");
            Assert.False(failure.Success, $"broker {broker.Id}: {failure.Value}");
        }
    }

    private static Task UseDespiteOverloadAsync(StateFlood state) => Deadline.UntilAsync("service", Limit, async () =>
    {
        try
        {
            await SmallHeaps.UseAsync(state, 1);
            return true;
        }
        catch (IOException)
        {
            // A client whose connection is shed connects again.
            return false;
        }
    });

    private async Task UntilPressureEndsAsync(BrokerProcess broker)
    {
        try
        {
            await Deadline.UntilAsync("pressure to end", Limit, async () => !await IsUnderPressureAsync(broker));
        }
        finally
        {
            var metrics = await BrokerMetrics.ByBudgetAsync(broker, Token);
            output.WriteLine($"at the end: {string.Join(' ', metrics.Where(IsMemory))}");
        }
    }

    private static bool IsMemory(KeyValuePair<string, long> metric) => Regex.IsMatch(metric.Key, "memory|used");

    private async Task<bool> IsUnderPressureAsync(BrokerProcess broker) => Regex.IsMatch(
        await _http.GetStringAsync($"http://{broker.Http}/metrics", Token),
        """(?m)^broker_health_condition\{.*"memory_pressure".*\} 1""");

    private string SubjectUrl(int number) => $"http://127.0.0.1:{_registry[0]}/subjects/flood-{number}";

    private static string NewSchema(int bytes)
    {
        // The registry compresses schemas.
        string text = Convert.ToBase64String(RandomNumberGenerator.GetBytes(bytes));
        string schema = $$"""{"type":"record","name":"R","doc":"{{text}}","fields":[]}""";
        return new JsonObject { ["schema"] = schema }.ToJsonString();
    }

    /// <summary>Each check parses another stored schema into the cache.</summary>
    private void StartCompatibilityChecks(TrafficFlood traffic, int schemas)
    {
        (string small, string large) = (NewSchema(1), NewSchema(SchemaBytes));
        int checks = 0;
        traffic.Repeat("parsed schemas", async () => await CheckAsync(small) == HttpStatusCode.OK);
        for (int i = 0; i < 10; i++)
        {
            traffic.Repeat("registry requests", async () =>
                await CheckAsync(large) is HttpStatusCode.OK or HttpStatusCode.TooManyRequests);
        }

        Task<HttpStatusCode> CheckAsync(string json)
        {
            string path = $"compatibility/subjects/flood-{Interlocked.Increment(ref checks) % schemas}/versions";
            return traffic.PostAsync($"http://127.0.0.1:{_registry[0]}/{path}", json);
        }
    }

    private async Task<int> FillRegistryAsync()
    {
        int stored = 0;
        await Deadline.UntilAsync("a full registry", 2 * Limit, async () =>
        {
            using var body = new StringContent(NewSchema(SchemaBytes), Encoding.UTF8, "application/json");
            using HttpResponseMessage response = await _http.PostAsync($"{SubjectUrl(stored)}/versions", body, Token);
            if (response.IsSuccessStatusCode ? ++stored <= 200 : response.StatusCode == HttpStatusCode.TooManyRequests)
                return false;

            Assert.Contains("The registry is full", await response.Content.ReadAsStringAsync(Token));
            return true;
        });
        await LoadRegistryAsync(stored);
        return stored;
    }

    private Task LoadRegistryAsync(int subjects) => Task.WhenAll(_registry.Select(port =>
        Deadline.UntilAsync("the registry to load", Limit, async () =>
        {
            using HttpResponseMessage response = await _http.GetAsync($"http://127.0.0.1:{port}/subjects", Token);
            return response.IsSuccessStatusCode
                && JsonNode.Parse(await response.Content.ReadAsStringAsync(Token))!.AsArray().Count == subjects;
        })));

    /// <summary>
    /// Waits until each budget was seen at half of the size that the pressure leaves it, and each load has had effect.
    /// </summary>
    private async Task UntilFilledAsync(
        BrokerProcess broker,
        TrafficFlood traffic,
        Dictionary<string, long> before,
        (string Used, string Size, int MaxDivisor)[] budgets,
        (string Metric, long Growth)[] loads)
    {
        var unfilled = budgets.ToList();
        var unloaded = loads.ToList();
        Dictionary<string, long> peaks = [];
        int samples = 0;
        try
        {
            await Deadline.UntilAsync("full budgets", Limit, SampleAsync);

            // These only prolong the load, and a busy machine takes seconds for each.
            while (samples < MinSamples)
                await SampleAsync();
        }
        finally
        {
            output.WriteLine($"not filled: {string.Join(", ", unfilled.Select(each => each.Used))}");
            output.WriteLine($"not loaded: {string.Join(", ", unloaded.Select(each => each.Metric))}");
            output.WriteLine($"not served: {string.Join(", ", traffic.Unserved)}");
            output.WriteLine($"peaks: {string.Join(' ', peaks)}");
        }

        async Task<bool> SampleAsync()
        {
            samples++;
            await Task.Delay(250, Token);
            Dictionary<string, long> metrics = await BrokerMetrics.ByBudgetAsync(broker, Token);
            int divisor = 1 << (int)metrics.GetValueOrDefault("memory_pressure");
            unfilled.RemoveAll(
                each => metrics[each.Used] >= metrics[each.Size] / Math.Min(divisor, each.MaxDivisor) / 2);
            unloaded.RemoveAll(each => metrics[each.Metric] - before[each.Metric] >= each.Growth);
            foreach ((string name, long value) in metrics.Where(IsMemory))
                peaks[name] = Math.Max(value, peaks.GetValueOrDefault(name));
            return unfilled.Count + unloaded.Count + traffic.Unserved.Length == 0;
        }
    }
}
