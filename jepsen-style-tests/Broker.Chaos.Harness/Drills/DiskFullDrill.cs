using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Chaos.Clusters;
using Broker.Chaos.Disks;
using Broker.Chaos.Faults.Storage;

namespace Broker.Chaos.Harness.Drills;

/// <summary><c>scripts/chaos disk-full</c></summary>
internal sealed class DiskFullDrill : DrillCommand
{
    private const int Records = 20_000;
    private const string One = "full-one";
    private const string All = "full-all";
    private const string None = "full-none";

    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    private readonly Option<int> _mebibytes;

    public DiskFullDrill()
        : base("disk-full", "Fill one disk, then all, then free the space; the cluster must recover by itself") =>
        _mebibytes = AddNumber("--mebibytes", 320, "The size of each disk");

    protected override async Task<string> PlayAsync(ParseResult parsed, string folder, CancellationToken token)
    {
        await using DrillCluster cluster = NewCluster(folder, token);
        await cluster.StartAsync(new DiskFormat(Mebibytes: parsed.GetValue(_mebibytes)));

        await cluster.CreateTopicAsync(One);
        Node full = (await cluster.LeadersAsync(One))[0];
        await cluster.InjectAsync(new DiskFull(), [full], async () =>
        {
            cluster.Say($"broker {full.Id}, leader of {One}-0, is out of disk space");
            await ProduceAsync(cluster, One, token);
            await Deadline.UntilAsync(
                "leaders with disk space",
                TimeSpan.FromSeconds(30),
                async () => !(await cluster.LeadersAsync(One)).Contains(full),
                token);
        });

        await cluster.CreateTopicAsync(All);
        await ProduceAsync(cluster, All, token);
        await cluster.InjectAsync(new DiskFull(), cluster.Brokers.Nodes, () => CheckAllFullAsync(cluster, token));
        cluster.Say("disk space was freed");

        await cluster.CreateTopicAsync(None);
        await ProduceAsync(cluster, None, token);
        await cluster.VerifyAsync(One);
        await cluster.VerifyAsync(None);
        await cluster.CompareReplicasAsync();
        return "full disks cost no acknowledged record, and the cluster recovered by itself";
    }

    private static async Task ProduceAsync(DrillCluster cluster, string topic, CancellationToken token)
    {
        using BulkLoad load =
            cluster.StartLoad(topic, $"produce -n {Records} -i -X message.timeout.ms=60000 --deadline 90");
        cluster.Say($"{topic}: {await load.ExpectAsync(Records, Timeout, token)}");
    }

    private static async Task CheckAllFullAsync(DrillCluster cluster, CancellationToken token)
    {
        cluster.Say("all brokers are out of disk space");
        using BulkLoad producer =
            cluster.StartLoad(All, "produce -n 200000 -X message.timeout.ms=15000 --deadline 60", "refused");
        JsonNode produced = await producer.ResultAsync(Timeout, token);
        cluster.Say($"{produced["acked"]} records were acknowledged, and {produced["failed"]} refused");
        if ((int)produced["failed"]! == 0)
            throw new ClusterException("full disks accepted every record");

        using BulkLoad consumer = cluster.StartLoad(All, "consume --deadline 60", "read");
        int read = (int)(await consumer.ResultAsync(Timeout, token))["msgs"]!;
        cluster.Say($"{read} records were read");
        if (read < Records)
            throw new ClusterException("committed records could not be read while the disks were full");
    }
}
