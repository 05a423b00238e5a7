using Broker.Client;
using Broker.Model;
using Broker.Testing;
using Broker.Tiering.Retaining;
using Broker.Tiering.Tests.Backups;
using static Broker.Tiering.Tests.Backups.BackupSite;

namespace Broker.Tiering.Tests.Sites;

[Trait("Tier", "Default")]
public sealed class StagingTests
{
    private static readonly Dictionary<string, Dictionary<string, string?>> Topics = new()
    {
        ["plain"] = [],
        ["trimmed"] = [],
        ["renewed"] = [],
        ["compacted"] = new()
        {
            ["cleanup.policy"] = "compact",
            ["segment.ms"] = "200",
            ["min.cleanable.dirty.ratio"] = "0.01",
        },
        ["tiered"] = new()
        {
            ["remote.storage.enable"] = "true",
            ["segment.ms"] = "200",
            ["local.retention.bytes"] = "0",
        },
    };

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_promoted_standby_has_the_records_and_the_jobs_of_a_fresh_restore()
    {
        await using TwoSites sites = await TwoSites.StartAsync(1, "log.retention.check.interval.ms=100");
        await using (BrokerClient client = sites.Connect(sites.A))
        {
            foreach (string topic in Topics.Keys)
                await CreateAsync(client, topic);
            await client.Queues.CreateAsync("jobs", new() { Partitions = 1 }, Token);
            var random = new Random(89);
            for (int round = 0; round < 8; round++)
                await ChangeAsync(sites, client, round, random);
        }

        await TwoSites.KillAsync(sites.A);
        await using TestCluster fresh = await sites.Files.RestoreAsync("fresh", 1, bucket: "drill");
        await sites.UntilSurveyAsync("the standby", survey => survey.Standbys is [{ FailoverProblem: null }]);
        await sites.FailOverAsync("b");

        await using BrokerClient expected = await fresh.ConnectAsync(Token);
        await using BrokerClient promoted = sites.Connect(sites.B);
        foreach (string topic in Topics.Keys)
        {
            List<Stored> wanted = await ReadAsync(expected, topic);
            List<Stored> found = await ReadAsync(promoted, topic);
            Assert.NotEmpty(found);

            // Both clusters go on compacting.
            Assert.Equal(topic == "compacted" ? Latest(wanted) : wanted, topic == "compacted" ? Latest(found) : found);
        }

        Assert.Equal(await TakeAsync(expected, 8), await TakeAsync(promoted, 8));

        static List<Stored> Latest(List<Stored> all) => [.. Enumerable.Reverse(all).DistinctBy(each => each.Key)];
    }

    [Fact]
    public async Task A_promotion_downloads_only_what_the_standby_lacks()
    {
        await using TwoSites sites = await TwoSites.StartAsync(1);
        await using BrokerClient client = sites.Connect();
        await client.Admin.CreateTopicAsync("big", new() { Partitions = 1 }, Token);
        await using var producer = client.CreateProducer<string, string>();
        for (int i = 0; i < 40; i++)
            await producer.SendAsync(new("big", $"{i}", new string('x', 100_000)), Token);

        // A backup merges its last chunks at the next write, and a standby would download the merged chunk again.
        await sites.Files.NextPointAsync();
        await producer.SendAsync(new("big", "merges", ""), Token);
        DateTimeOffset written = (await sites.Files.NextPointAsync()).Time;
        await sites.UntilSurveyAsync(
            "the download", survey => survey.Standbys is [var b] && b.Hosts[0].Staged > written);

        // The standby restarts, so what it has is on its disk.
        await TwoSites.KillAsync(sites.B);
        sites.ForgetReports("b");
        long downloaded = 0;
        sites.B[0].Wrap = store => new WatchedStore(store) { OnRead = bytes => Interlocked.Add(ref downloaded, bytes) };
        sites.B[0].Start();
        await producer.SendAsync(new("big", "last", ""), Token);
        await sites.SwitchAsync("b");

        Assert.InRange(downloaded, 1, 1_000_000);
        Assert.Equal(42, (await ReadAsync(client, "big")).Count);
    }

    [Fact]
    public async Task A_failover_to_an_earlier_point_forgets_the_later_records_and_acknowledgements()
    {
        await using TwoSites sites = await TwoSites.StartAsync(1);
        await using BrokerClient client = sites.Connect();
        await client.Queues.CreateAsync("jobs", new() { Partitions = 1 }, Token);
        await using var producer = client.CreateProducer<string, string>();
        await producer.SendAsync(new("jobs", "k", "early"), Token);
        long point = (await sites.Files.NextPointAsync()).Number;
        await producer.SendAsync(new("jobs", "k", "late"), Token);
        await TakeAsync(client, 2);
        DateTimeOffset written = (await sites.Files.NextPointAsync()).Time;
        await sites.UntilSurveyAsync(
            "the download", survey => survey.Standbys is [var b] && b.Hosts[0].Staged > written);

        await TwoSites.KillAsync(sites.A);
        await sites.Operations.FailOverAsync(new("b", point, Force: true, AcceptsLoss: false), Token);

        Assert.Equal("early", Assert.Single(await ReadAsync(client, "jobs")).Value);
        Assert.Equal(["early"], await TakeAsync(client, 1));
        Assert.Contains(point + 1, await new PointPins(sites.Files.Archive).ListAsync(Token));
    }

    private static Task CreateAsync(BrokerClient client, string topic) =>
        client.Admin.CreateTopicAsync(topic, new() { Partitions = 1, Configs = Topics[topic] }, Token);

    private static async Task<List<string>> TakeAsync(BrokerClient client, int count)
    {
        List<string> taken = [];
        await using var queue = client.CreateQueueConsumer<string, string>(new() { GroupId = "jobs" });
        queue.Subscribe("jobs");
        await foreach (var job in queue.ReadAsync(Token))
        {
            job.Accept();
            taken.Add(job.Value);
            if (taken.Count == count)
                break;
        }

        return taken;
    }

    private static async Task ChangeAsync(TwoSites sites, BrokerClient client, int round, Random random)
    {
        if (round % 3 == 2)
        {
            await client.Admin.DeleteTopicAsync("renewed", Token);
            await CreateAsync(client, "renewed");
        }

        await using var producer = client.CreateProducer<string, string>();
        foreach (string topic in Topics.Keys.Append("jobs"))
        {
            for (int i = 0; i < 20; i++)
                await producer.SendAsync(new(topic, $"{random.Next(30)}", $"{round}.{i}"), Token);
        }

        await TakeAsync(client, random.Next(1, 10));
        await client.Admin.DeleteRecordsAsync(new("trimmed", 0), new Offset(15 * round), Token);
        if (random.Next(3) == 0)
            await TwoSites.KillAsync(sites.B);
        await sites.Files.NextPointAsync();
        sites.B[0].Start();
    }
}
