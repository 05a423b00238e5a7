using System.Net.Http.Json;
using System.Text.Json.Nodes;
using Broker.Chaos.Clusters;
using Broker.Interop.Tests.Clients;
using Broker.Interop.Tests.Cluster;
using Confluent.Kafka;
using Confluent.Kafka.Admin;
using Xunit;

namespace Broker.Interop.Tests.Platforms;

/// <summary>Smoke tests of the Windows and arm64 packages under emulation, with clients on this machine.</summary>
[Trait("Tier", "Full")]
public sealed class PlatformTests
{
    private const string Topic = "orders";
    private const int Partitions = 3;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(Wine.Runtime)]
    [InlineData(Qemu.Runtime)]
    public async Task A_killed_cluster_recovers_its_records_and_schemas_and_stops_on_Ctrl_C(string runtime)
    {
        await using Emulator platform = await Emulator.StartAsync(runtime);
        string data = Path.Combine(platform.Folder, "data");
        int port = DevCommandTests.FirstFreePort();
        string bootstrap = $"127.0.0.1:{port}";
        var client = new ConfluentClient(bootstrap);
        var writer = new OrderedWriter(bootstrap, Topic, Partitions) { Timeout = Emulator.Limit };

        using LaunchedProcess killed = await StartDevAsync(platform, port, data, "killed.log");
        await CreateTopicAsync(client);
        var schema = new JsonObject { ["schema"] = """{"type":"enum","name":"Name","symbols":["ADA"]}""" };
        await CallRegistryAsync(platform, "killed.log", "subjects/names-value/versions", schema);
        Task writing = writer.RunAsync();
        await MoreAcknowledgedAsync(writer, writing);
        await killed.KillAsync();

        using LaunchedProcess recovered = await StartDevAsync(platform, port, data, "recovered.log");
        await MoreAcknowledgedAsync(writer, writing);
        writer.End();
        await writing;
        await writer.FindAllAsync(client);
        Assert.Contains("ADA", await CallRegistryAsync(platform, "recovered.log", "subjects/names-value/versions/1"));

        await ChildProcess.RunAsync("sh", ["-c", $"kill -INT {recovered.Id}"]);
        Assert.Equal(0, await recovered.Exited.WaitAsync(Emulator.Limit, Token));
        string[] folders = [.. Enumerable.Range(1, 3).Select(id => Path.Combine(data, $"broker-{id}"))];
        string[] verify = ["log", "verify", "--format", "json"];
        Assert.Equal(
            CountReplicas(await ChildProcess.RunAsync(Tree.Executable, [.. verify, .. folders])),
            CountReplicas(await platform.RunAsync([.. verify, .. folders.Select(platform.PathOf)])));

        static int CountReplicas(string report) => JsonNode.Parse(report)!["replicas"]!.AsArray().Count;
    }

    [Fact]
    public async Task Windows_brokers_survive_a_leader_kill_and_are_restored_from_a_shared_directory()
    {
        await using Emulator windows = await Emulator.StartAsync(Wine.Runtime);
        string store = $"file:///Z:{Uri.EscapeDataString(windows.Folder).Replace("%2F", "/")}/store";
        await using ProcessCluster cluster = await ProcessCluster.StartAsync(count: 0, more: 3, configure: settings =>
        {
            Configure(settings, store);
            settings["data.dir"] = windows.PathOf((string)settings["data.dir"]!);
        });
        string[] ConfigOf(int id) => ["--config", windows.PathOf($"{cluster.DataOf(id)}.json")];
        await StartAsync(windows, cluster, cluster.Brokers);

        Assert.Contains("needs Linux", await FailureOfAsync(windows, "chaos", "run"));
        Assert.Contains("日本語", await FailureOfAsync(windows, "config", "check", "--config", "日本語.json"));

        await windows.RunAsync(
            "topic", "create", Topic, "-p", $"{Partitions}", "-r", "3", "-b", cluster.Bootstrap,
            "-c", "remote.storage.enable=true");
        var client = new ConfluentClient(cluster.Bootstrap);
        var writer = new OrderedWriter(cluster.Bootstrap, Topic, Partitions, 1000) { Timeout = Emulator.Limit };
        Task writing = writer.RunAsync();
        await MoreAcknowledgedAsync(writer, writing);
        BrokerProcess leader = cluster.Broker((await client.DescribeAsync(Topic))[0].Leader);
        await leader.KillAsync();
        await MoreAcknowledgedAsync(writer, writing);
        string taken = $"data.dir={windows.PathOf(cluster.DataOf((leader.Id % 3) + 1))}";
        Assert.Contains("is in use", await FailureOfAsync(windows, ["serve", .. ConfigOf(leader.Id), "--set", taken]));
        await StartAsync(windows, cluster, [leader]);
        writer.End();
        await writing;

        await BackupAsync(windows, ConfigOf(1));
        await Task.WhenAll(cluster.Brokers.Select(broker => broker.KillAsync()));
        foreach (BrokerProcess broker in cluster.Brokers)
        {
            Directory.Delete(cluster.DataOf(broker.Id), recursive: true);
            await windows.RunAsync(["restore", "--yes", "--force", .. ConfigOf(broker.Id)]);
        }

        await StartAsync(windows, cluster, cluster.Brokers);
        await writer.FindAllAsync(client);
    }

    [Fact]
    public async Task The_arm64_command_line_creates_certificates_and_connects_over_TLS()
    {
        await using Emulator arm = await Emulator.StartAsync(Qemu.Runtime);
        await arm.RunAsync("tls", "create", arm.Folder, "--broker", "127.0.0.1");
        await using ProcessCluster cluster = await ProcessCluster.StartAsync(configure: settings =>
        {
            settings["listener.security.protocol.map"] = "client:SSL";
            settings["ssl.keystore.location"] = Path.Combine(arm.Folder, "broker-1.pem");
            settings["connection.authentication.timeout.ms"] = (int)Emulator.Limit.TotalMilliseconds;
        });
        string profile = Path.Combine(arm.Folder, "tls.properties");
        string[] lines =
        [
            "security.protocol=SSL", $"ssl.ca.location={arm.Folder}/ca.crt",
            $"socket.connection.setup.timeout.ms={Emulator.Limit.TotalMilliseconds}",
        ];
        await File.WriteAllLinesAsync(profile, lines, Token);
        await cluster.RunAsync("topic", "create", Topic, "--profile", profile);

        Assert.Contains(Topic, await arm.RunAsync("topic", "list", "-b", cluster.Bootstrap, "--profile", profile));
    }

    private static void Configure(JsonObject settings, string store)
    {
        settings["remote.storage.url"] = store;
        settings["remote.log.upload.interval.ms"] = 1000;
        settings["backup.interval.ms"] = 4000;
        settings["disk.reserve.bytes"] = 2 << 20;
        settings["raft.election.min.ms"] = 2000;
        settings["raft.election.max.ms"] = 4000;
    }

    private static async Task<string> FailureOfAsync(Emulator platform, params string[] arguments)
    {
        var failure = await Assert.ThrowsAsync<StockClientException>(() => platform.RunAsync(arguments));
        return failure.Message.Split('\n', 2)[1];
    }

    private static Task StartAsync(Emulator platform, ProcessCluster cluster, IEnumerable<BrokerProcess> brokers)
    {
        foreach (BrokerProcess broker in brokers)
        {
            broker.Launcher = platform.Launcher;
            broker.Start(platform.Executable);
        }

        return cluster.WaitUntilReadyAsync();
    }

    private static async Task<LaunchedProcess> StartDevAsync(Emulator platform, int port, string data, string logName)
    {
        string log = Path.Combine(platform.Folder, logName);
        await File.WriteAllTextAsync(log, "", Token);
        LaunchedProcess dev = platform.Launch(
            log, "dev", "--port", $"{port}", "--data", platform.PathOf(data), "--amqp-port", "0",
            "--schema-registry-port", "0");
        try
        {
            await Deadline.UntilAsync("broker dev to be ready", Emulator.Limit, async () =>
            {
                bool isRunning = dev.IsRunning;
                string printed = await File.ReadAllTextAsync(log, Token);
                Assert.True(isRunning, printed);
                return printed.Contains("Ctrl-C");
            });
            return dev;
        }
        catch
        {
            dev.Dispose();
            TestContext.Current.TestOutputHelper!.WriteLine(File.ReadAllText(log));
            throw;
        }
    }

    /// <summary>Under qemu, the first request can take longer than the client's timeout.</summary>
    private static Task CreateTopicAsync(ConfluentClient client) =>
        Deadline.UntilAsync("the topic to be created", Emulator.Limit, async () =>
        {
            try
            {
                await client.CreateTopicAsync(Topic, Partitions, 3, new Dictionary<string, string>());
                return true;
            }
            catch (KafkaException failure)
            {
                TestContext.Current.SendDiagnosticMessage(failure.Message);
                return failure is CreateTopicsException { Results: [{ Error.Code: ErrorCode.TopicAlreadyExists }] };
            }
        });

    /// <summary>Under qemu, compiling the first request can take longer than the registry's own timeout.</summary>
    private static async Task<string> CallRegistryAsync(
        Emulator platform, string logName, string path, JsonObject? body = null)
    {
        string banner = await File.ReadAllTextAsync(Path.Combine(platform.Folder, logName), Token);
        string url = $"{banner.Split("Schemas: ")[1].Split(',')[0]}/{path}", text = "";
        using var http = new HttpClient { Timeout = Emulator.Limit };
        await Deadline.UntilAsync("the schema registry", Emulator.Limit, async () =>
        {
            using HttpResponseMessage response =
                await (body is null ? http.GetAsync(url, Token) : http.PostAsJsonAsync(url, body, Token));
            text = await response.Content.ReadAsStringAsync(Token);
            Assert.True(response.IsSuccessStatusCode || text.Contains("50002"), $"{response.StatusCode}: {text}");
            return response.IsSuccessStatusCode;
        });
        return text;
    }

    private static Task MoreAcknowledgedAsync(OrderedWriter writer, Task writing)
    {
        int wanted = writer.Acknowledged + 200;
        return Deadline.UntilAsync("acknowledged records", Emulator.Limit, async () =>
        {
            if (writing.IsFaulted)
                await writing;
            return writer.Acknowledged >= wanted;
        });
    }

    /// <summary>Waits for a backup point that has all records written so far, and verifies it.</summary>
    private static async Task BackupAsync(Emulator platform, string[] config)
    {
        DateTimeOffset written = DateTimeOffset.UtcNow;
        string[] list = ["backup", "list", "--format", "json", .. config];
        await Deadline.UntilAsync("a backup point", Emulator.Limit, async () =>
        {
            try
            {
                return (DateTimeOffset)JsonNode.Parse(await platform.RunAsync(list))!["point"]!["time"]! > written;
            }
            catch (StockClientException early) when (early.Message.Contains("no backup point"))
            {
                return false;
            }
        });
        await platform.RunAsync(["backup", "verify", .. config]);
    }
}
