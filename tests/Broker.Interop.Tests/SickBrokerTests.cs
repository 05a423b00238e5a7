using System.Globalization;
using System.Text.Json.Nodes;
using Broker.Interop.Tests.Clients;
using Broker.Interop.Tests.Cluster;
using Broker.Interop.Tests.Hosts;
using Xunit;

namespace Broker.Interop.Tests;

/// <summary>Faults that leave a broker running.</summary>
[Trait("Tier", "Full")]
public sealed class SickBrokerTests
{
    private const string Topic = "file";

    // Of struct orders in disk-faults.c.
    private const int HungCallsOffset = 8;
    private const byte FlushesAndWrites = 3;

    [Fact]
    public async Task A_file_survives_a_hung_disk_a_full_disk_a_clock_jump_and_a_kill()
    {
        byte[] content = File.ReadAllBytes(Path.Combine(AppContext.BaseDirectory, "Broker.Server.dll"));
        await using ProcessCluster cluster = await ProcessCluster.StartAsync(
            count: 0, more: 3, configure: settings => settings["log.retention.check.interval.ms"] = 200);
        await StartWithFaultsAsync(cluster);
        await cluster.RunAsync("topic", "create", Topic, "-p", "1", "-r", "3");
        using var upload = new FileUpload(null, cluster.Bootstrap, Topic, content);
        await UntilProgressAsync();

        await OnLeaderAsync("disk_hung", id => Hang(id, FlushesAndWrites), id => Hang(id, 0));
        await OnLeaderAsync(
            "disk_full",
            id => SmallDisk.Fill(cluster.Broker(id), cluster.DataOf(id)),
            id => SmallDisk.Empty(cluster.Broker(id), cluster.DataOf(id)));
        await OnLeaderAsync("clock_skew", id => SetClock(cluster, id, "+30d"), id => SetClock(cluster, id, "+0"));
        await cluster.Broker(await LeaderAsync()).KillAsync();
        await upload.CompleteAsync();

        string copy = $"{cluster.DataOf(1)}.copy";
        await ShellAsync("""kcat -CEeq -m30 -b $1 -t $2 -f %s >"$3";""", cluster.Bootstrap, Topic, copy);
        Assert.Equal(content, File.ReadAllBytes(copy));

        async Task OnLeaderAsync(string condition, Action<int> inject, Action<int> heal)
        {
            int leader = await LeaderAsync();
            inject(leader);
            await UntilAsync($"health to report {condition}", async () => (await HealthAsync()).Contains(condition));
            await UntilProgressAsync();
            heal(leader);
            await UntilAsync($"{condition} to end", async () => !(await HealthAsync()).Contains(condition));
            await cluster.RunAsync("cluster", "health", "--watch");
        }

        // The exit codes 1 and 3 are a failure and a warning.
        Task<string> HealthAsync() => ShellAsync(
            "\"$1\" cluster health --format json -b $2 || case $? in 1|3) ;; *) false;; esac",
            Tree.Executable, cluster.Bootstrap);

        Task UntilProgressAsync()
        {
            int written = upload.Records;
            return UntilAsync($"offset {written} to be committed", async () =>
            {
                string end = await ShellAsync("kcat -Q -m 2 -b $1 -t $2:0:-1 || echo 0", cluster.Bootstrap, Topic);
                return long.TryParse(end.Split(' ')[^1], CultureInfo.InvariantCulture, out long at) && at > written;
            });
        }

        async Task<int> LeaderAsync()
        {
            int leader = -1;
            await UntilAsync("a leader", async () =>
            {
                JsonNode listed = await new Kcat(cluster.Bootstrap).ListAsync(Topic);
                return (leader = (int)listed["topics"]![0]!["partitions"]![0]!["leader"]!) > 0;
            });
            return leader;
        }

        void Hang(int id, byte calls)
        {
            using FileStream orders = File.OpenWrite($"{cluster.DataOf(id)}.disk");
            orders.Position = HungCallsOffset;
            orders.WriteByte(calls);
        }
    }

    private static async Task StartWithFaultsAsync(ProcessCluster cluster)
    {
        string shim = $"{cluster.DataOf(1)}.so";
        string source = Path.Combine(Tree.Root, "src", "Broker.Chaos", "Disks", "disk-faults.c");
        await ChildProcess.RunAsync("gcc", ["-shared", "-fPIC", "-o", shim, source]);
        string faketime = (await ShellAsync("ls /usr/lib*/*/faketime/libfaketimeMT.so.1")).Split('\n')[0];
        foreach (BrokerProcess broker in cluster.Brokers)
        {
            string data = cluster.DataOf(broker.Id);
            File.WriteAllBytes($"{data}.disk", new byte[4096]);
            SetClock(cluster, broker.Id, "+0");
            broker.Start(SmallDisk.Wrap(
                data, mebibytes: 256, $"LD_PRELOAD={shim}:{faketime}", $"CHAOS_DISK={data}.disk",
                $"CHAOS_DISK_ROOT={data}", $"FAKETIME_TIMESTAMP_FILE={data}.clock", "FAKETIME_CACHE_DURATION=1",
                "FAKETIME_DONT_FAKE_MONOTONIC=1", "FAKETIME_FORCE_MONOTONIC_FIX=0", "FAKETIME_DISABLE_SHM=1"));
        }

        await cluster.WaitUntilReadyAsync();
    }

    private static void SetClock(ProcessCluster cluster, int id, string offset)
    {
        string clock = $"{cluster.DataOf(id)}.clock";
        File.WriteAllText($"{clock}.new", offset);
        File.Move($"{clock}.new", clock, overwrite: true);
    }

    private static Task UntilAsync(string what, Func<Task<bool>> holds) =>
        Deadline.UntilAsync(what, ChildProcess.Limit, holds);

    private static Task<string> ShellAsync(string script, params string[] arguments) =>
        ChildProcess.RunAsync("sh", ["-c", script, "sh", .. arguments]);
}
