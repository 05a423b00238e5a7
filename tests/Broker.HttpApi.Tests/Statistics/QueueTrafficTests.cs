using System.Text.Json.Nodes;

namespace Broker.HttpApi.Tests.Statistics;

[Trait("Tier", "Default")]
public sealed class QueueTrafficTests
{
    private const int JobBytes = 100_000;

    [Fact]
    public async Task Bytes_out_include_the_deliveries_to_HTTP_and_Kafka_workers()
    {
        await using var cluster = new ApiCluster();
        await cluster.InitializeAsync();
        ApiClient api = cluster.Api;
        string job = $"{{'value':'{new string('x', JobBytes)}'}}";
        await api.OkAsync("POST queues", "{'name':'jobs','partitions':1}");

        await api.ProduceAsync("jobs", job);
        await ProcessAsync(api, 1);
        await UntilSentAsync(1);

        await api.ProduceAsync("jobs", job);
        await using var worker = cluster.Sdk.CreateQueueConsumer(new() { GroupId = "jobs" });
        worker.Subscribe("jobs");
        await Assert.Single(await worker.ReceiveAsync(1, TimeSpan.FromSeconds(60), Token)).AcceptAsync(Token);
        await UntilSentAsync(2);

        Task UntilSentAsync(int jobs) => api.UntilAsync("GET stats", reply => jobs == (int)(reply.Json["brokers"]!
            .AsArray().SelectMany(broker => broker!["usage"]?["traffic"]!.AsArray() ?? [])
            .Sum(sample => 2 * (double)sample!["bytesOutPerSecond"]!) / JobBytes));
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Rates_need_no_metric_series_and_continue_under_the_next_leader()
    {
        await using var cluster = new ApiCluster
        {
            Options = new() { Settings = { ["offsets.topic.num.partitions"] = "3", ["metrics.max.series"] = "0" } },
        };
        await cluster.InitializeAsync();
        await cluster.Api.OkAsync("POST queues", "{'name':'jobs','partitions':1,'replicationFactor':3}");
        int leader = (await cluster.Cluster.WaitForLeaderAsync("jobs", 0, Token)).Id;
        ApiClient api = await cluster.ConnectAsync((leader % 3) + 1);

        await RunJobsAsync(since: 0);
        await cluster.Cluster[leader].KillAsync();
        JsonNode history = await RunJobsAsync((long)(await api.OkAsync("GET queues/jobs/history"))["time"]!);

        // No sample is shorter than the interval, so no rate can exceed all jobs in one interval.
        Assert.All(
            history["rates"]!.AsArray().Where(point => point!["published"] is not null),
            point => Assert.InRange((double)point!["published"]!, 0, 100 / 10));
        Assert.Null((await api.OkAsync("GET groups/jobs/history"))["rates"]);

        async Task<JsonNode> RunJobsAsync(long since)
        {
            // Traffic in a sample that lacks a broker is not shown.
            await api.UntilAsync("GET queues/jobs/history", reply => Has(reply, "published", rate => rate == 0));
            await api.ProduceAsync("jobs", Enumerable.Repeat("{'value':1}", 50));
            await ProcessAsync(api, 50);
            return (await api.UntilAsync(
                "GET queues/jobs/history",
                reply => Array.TrueForAll(
                    ["published", "delivered", "acknowledged"], field => Has(reply, field, rate => rate > 0)))).Json;

            bool Has(Reply reply, string field, Func<double?, bool> holds) => reply.Json["rates"]!.AsArray()
                .Any(point => (long)point!["time"]! > since && holds((double?)point[field]));
        }
    }

    private static async Task ProcessAsync(ApiClient api, int jobs)
    {
        JsonNode received = await api.OkAsync("POST queues/jobs/receive", $"{{'limit':{jobs},'waitMs':30000}}");
        string receipts = string.Join("','", Column(received["records"], "receipt"));
        await api.OkAsync("POST queues/jobs/acknowledge", $"{{'receipts':['{receipts}']}}");
    }
}
