using System.Text.Json.Nodes;
using Broker.Interop.Tests.Clients;
using Broker.Interop.Tests.Cluster;
using Xunit;

namespace Broker.Interop.Tests;

[Trait("Tier", "Full")]
public sealed class RestoreTests : IDisposable
{
    private const int DiskMebibytes = 32;
    private const int LineBytes = 1024;
    private const int Lines = 10 * DiskMebibytes * (1 << 20) / LineBytes;
    private const int Consumed = 1000;

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(10);

    private readonly string _folder = Directory.CreateTempSubdirectory("restore-").FullName;

    [Fact]
    public async Task A_backlog_of_ten_times_the_disks_survives_the_loss_of_all_disks()
    {
        Requires.Programs("kcat");
        string input = WriteInput();
        int schemaId;
        await using (ProcessCluster lost = await ProcessCluster.StartAsync(count: 0, more: 3, configure: Configure))
        {
            foreach (BrokerProcess broker in lost.Brokers)
                broker.Start(SmallDisk.Wrap(lost.DataOf(broker.Id), DiskMebibytes));
            await lost.WaitUntilReadyAsync();
            await lost.RunAsync(
                "topic", "create", "backlog", "-p", "1", "-r", "3", "--config", "remote.storage.enable=true");
            await ShellAsync(
                """kcat -P -b $1 -t backlog -X enable.idempotence=true -X message.timeout.ms=0 -l "$2";""",
                lost.Bootstrap, input);
            await AssertGroupReadsAsync(lost, input, first: 1);
            schemaId = await RegisterAsync(lost, "before", "long");

            DateTimeOffset written = DateTimeOffset.UtcNow;
            await Deadline.UntilAsync("a backup point", Limit, async () =>
                await FindPointAsync(lost) is { } point
                && (DateTimeOffset)point["time"]! > written
                && point["carriedPartitions"] is not JsonArray { Count: > 0 });

            // The disks exist only as long as their processes.
            foreach (BrokerProcess broker in lost.Brokers)
                await broker.KillAsync();
            Assert.All(lost.Brokers, broker => Assert.Empty(Directory.GetFileSystemEntries(lost.DataOf(broker.Id))));
        }

        await using ProcessCluster restored = await ProcessCluster.StartAsync(count: 0, more: 3, configure: Configure);
        JsonNode verified = await BrokerAsync(restored, 1, "backup", "verify");
        Assert.True((long)verified["bytes"]! > (long)Lines * LineBytes);
        JsonNode plan = await BrokerAsync(restored, 1, "restore");
        Assert.False((bool)plan["isRestored"]! || Directory.Exists(restored.DataOf(1)));
        JsonNode[] results = await Task.WhenAll(
            restored.Brokers.Select(broker => BrokerAsync(restored, broker.Id, "restore", "--yes", "--force")));
        Assert.Single(results.Select(result => (string)result["cluster"]!).Distinct());
        foreach (BrokerProcess broker in restored.Brokers)
            StartOnSmallDisk(broker, restored.DataOf(broker.Id));
        await restored.WaitUntilReadyAsync();

        await AssertGroupReadsAsync(restored, input, first: Consumed + 1);
        await ShellAsync("""kcat -C -eq -b $1 -t backlog -o beginning | cmp - "$2";""", restored.Bootstrap, input);
        JsonNode schema = JsonNode.Parse(await restored.RunAsync("schema", "get", "before", "--format", "json"))!;
        Assert.Equal((schemaId, "\"long\""), ((int)schema["id"]!, (string?)schema["schema"]));

        // The lost cluster may have assigned the next ids after its last backup.
        Assert.True(await RegisterAsync(restored, "after", "double") > schemaId + 1);
        await Deadline.UntilAsync("a backup of the restored cluster", Limit, async () =>
            (string?)(await FindPointAsync(restored))!["cluster"] == (string?)results[0]["cluster"]);
    }

    [Fact]
    public async Task A_topic_that_is_deleted_under_load_is_restored_byte_for_byte_through_a_leader_kill()
    {
        const string Dump = """kcat -CE -eq -b $1 -t orders -c 60000 -f '%o %T %k %h %s\n' | sha256sum""";
        Requires.Programs("kcat");
        await using ProcessCluster cluster = await ProcessCluster.StartAsync(count: 3, configure: settings =>
        {
            Configure(settings);
            settings["auto.create.topics.enable"] = false;
        });
        await cluster.RunAsync("topic", "create", "orders", "-p", "1", "-r", "3");
        await cluster.RunAsync("topic", "create", "other", "-p", "3", "-r", "3");
        await ShellAsync(
            "seq -f key:%0500g 60000 | kcat -P -b $1 -t orders -K: -H h=v -X enable.idempotence=true",
            cluster.Bootstrap);
        string before = await ShellAsync(Dump, cluster.Bootstrap), stop = Path.Combine(_folder, "stop");
        Task load = ShellAsync(
            """
            for topic in orders other; do
                while [ -d "$2" ] && [ ! -e "$2/stop" ]; do seq 1000; sleep 0.1; done |
                    kcat -PE -b $1 -t $topic -X message.timeout.ms=5000 2>/dev/null &
            done
            wait
            """,
            cluster.Bootstrap, _folder);
        DateTimeOffset written = DateTimeOffset.UtcNow;
        await Deadline.UntilAsync("a backup point", Limit, async () =>
            (DateTimeOffset?)(await FindPointAsync(cluster))?["time"] > written);
        await cluster.RunAsync("topic", "delete", "orders");

        // Without the objects of one record, the restore stops halfway until its leader is dead.
        string[] hidden = (await ShellAsync("""grep -rl 0000040000 "$1/bucket/backup/data";""", _folder))
            .Split('\n', StringSplitOptions.RemoveEmptyEntries);
        Array.ForEach(hidden, file => File.Move(file, Path.Combine(_folder, Path.GetFileName(file))));
        Assert.Contains("Nothing was changed", await cluster.RunAsync("topic", "restore", "orders"));
        Task<string> restore = cluster.RunAsync("topic", "restore", "orders", "--time", "0s", "--yes");
        await Deadline.UntilAsync("half of the restore", Limit, async () =>
            restore.IsCompleted || (await cluster.RunAsync("topic", "restores")).Contains("is missing"));
        JsonNode metadata = JsonNode.Parse(await ShellAsync("kcat -LJ -b $1 -t orders", cluster.Bootstrap))!;
        await cluster.Broker((int)metadata["topics"]![0]!["partitions"]![0]!["leader"]!).KillAsync();
        Assert.False(restore.IsCompletedSuccessfully);
        Array.ForEach(hidden, file => File.Move(Path.Combine(_folder, Path.GetFileName(file)), file));

        Assert.Contains("Restored orders.", await restore);
        Assert.Equal(before, await ShellAsync(Dump, cluster.Bootstrap));
        File.WriteAllText(stop, "");
        await load;
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private static async Task AssertGroupReadsAsync(ProcessCluster cluster, string input, int first) => Assert.Equal(
        File.ReadLines(input).Skip(first - 1).Take(Consumed),
        (await ShellAsync(
            $"kcat -q -b $1 -X auto.offset.reset=earliest -c {Consumed} -G readers backlog", cluster.Bootstrap))
            .Split('\n', StringSplitOptions.RemoveEmptyEntries));

    // The small disk is mounted over the data directory, so the restored files are copied onto it.
    private static void StartOnSmallDisk(BrokerProcess broker, string data)
    {
        Directory.Move(data, $"{data}.restored");
        File.WriteAllText($"{data}.copy.sh", $"""cp -a '{data}.restored/.' '{data}' && exec "$@";""");
        broker.Start(SmallDisk.Wrap(data, DiskMebibytes, "sh", $"{data}.copy.sh"));
    }

    private static async Task<JsonNode> BrokerAsync(ProcessCluster cluster, int id, params string[] command) =>
        JsonNode.Parse(await ChildProcess.RunAsync(
            Tree.Executable, [.. command, "--config", $"{cluster.DataOf(id)}.json", "--format", "json"], "", Limit))!;

    private static async Task<JsonNode?> FindPointAsync(ProcessCluster cluster)
    {
        try
        {
            return (await BrokerAsync(cluster, 1, "backup", "list"))["point"];
        }
        catch (StockClientException early) when (early.Message.Contains("no backup point"))
        {
            return null;
        }
    }

    private static Task<string> ShellAsync(string script, params string[] arguments) =>
        ChildProcess.RunAsync("sh", ["-c", script, "sh", .. arguments], "", Limit);

    private async Task<int> RegisterAsync(ProcessCluster cluster, string subject, string avroType)
    {
        string file = Path.Combine(_folder, $"{subject}.avsc");
        File.WriteAllText(file, $"\"{avroType}\"");
        return (int)JsonNode.Parse(
            await cluster.RunAsync("schema", "register", subject, file, "--format", "json"))!["id"]!;
    }

    private void Configure(JsonObject settings)
    {
        settings["schema.registry.bind"] = $"127.0.0.1:{FreePorts.Take(1)[0]}";
        settings["remote.storage.url"] = new Uri(Directory.CreateDirectory(Path.Combine(_folder, "bucket")).FullName)
            .AbsoluteUri;
        settings["remote.log.object.bytes"] = 2 << 20;
        settings["backup.interval.ms"] = 2000;
        settings["disk.reserve.bytes"] = 2 << 20;
        settings["log.journal.bytes"] = 0;
        settings["offsets.topic.num.partitions"] = 3;
    }

    private string WriteInput()
    {
        string path = Path.Combine(_folder, "input");
        var random = new Random(40);
        byte[] line = new byte[LineBytes * 3 / 4];
        using var file = new StreamWriter(path);
        for (int i = 0; i < Lines; i++)
        {
            random.NextBytes(line);
            file.Write($"{Convert.ToBase64String(line)}\n");
        }

        return path;
    }
}
