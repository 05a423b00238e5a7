using System.Text.Json.Nodes;
using Broker.Client;
using Broker.Client.Queues;
using Broker.Protocol.Admin;
using Broker.Testing;

namespace Broker.HttpApi.Tests;

[Collection(nameof(SharedCluster))]
public sealed class QueueOperationTests(ApiCluster cluster)
{
    private ApiClient Api => cluster.Api;

    [Fact]
    public async Task Jobs_are_shown_in_pages_and_purged()
    {
        await Api.OkAsync("POST queues", "{'name':'shown','partitions':1}");
        await Api.ProduceAsync(
            "shown", ["{'key':'k','value':{'n':1},'groupId':'g'}", "{'value':null,'delayMs':3600000}"]);

        JsonNode first = await Api.OkAsync("GET queues/shown/jobs?limit=1&encoding=json");
        JsonNode second = await Api.OkAsync($"GET queues/shown/jobs?after={first["next"]}");

        JsonNode job = Assert.Single(first["records"]!.AsArray())!;
        JsonNode later = Assert.Single(second["records"]!.AsArray())!;
        Assert.Equal(("k", 1, 0), ((string?)job["key"], (int)job["value"]!["n"]!, (int)job["deliveryCount"]!));
        Assert.Equal(["g"], Column(job["headers"], "value"));
        Assert.Equal((long)later["timestamp"]! + 3_600_000, (long)later["delayedUntil"]!);
        Assert.All([job["delayedUntil"], later["key"], later["value"], second["next"]], Assert.Null);
        (await Api.SendAsync("GET queues/shown/jobs?limit=1001")).Problem(400, "1 to 1000");
        (await Api.SendAsync("GET queues/unshown/jobs")).Problem(404, "unshown");

        Assert.Equal(2, (int)(await Api.OkAsync("POST queues/shown/purge", "{}"))["purged"]!);
        Assert.Empty((await cluster.Sdk.Queues.PeekAsync(new("shown"), Token)).Jobs);
        (await Api.SendAsync("POST queues/unshown/purge", "{}")).Problem(404, "unshown");
    }

    [Fact]
    public async Task A_transient_queue_is_listed_described_shown_and_purged()
    {
        await cluster.Sdk.Exchanges.DeclareQueueAsync(new("fleeting", Durable: false, AutoDelete: true), token: Token);
        await cluster.Sdk.Exchanges.PublishAsync(new("", "fleeting") { Payload = "a"u8.ToArray() }, false, Token);

        JsonNode listed = (await Api.OkAsync("GET queues?search=fleeting&usage=true&sort=delayed"))["items"]![0]!;
        JsonNode queue = await Api.OkAsync($"GET queues/{listed["id"]}");

        JsonNode usage = listed["queueUsage"]!;
        Assert.Equal("1 0 0", $"{usage["ready"]} {usage["delayed"]} {usage["pendingDeadLetters"]}");
        Assert.Equal("1 0 0", $"{queue["backlog"]} {queue["delayed"]} {queue["pendingDeadLetters"]}");
        Assert.NotNull(queue["declaredAs"]!["owner"]);
        Assert.Equal(["a"], Column((await Api.OkAsync("GET queues/fleeting/jobs?topic=fleeting"))["records"], "value"));
        Assert.Equal(1, (int)(await Api.OkAsync("POST queues/fleeting/purge", "{}"))["purged"]!);
    }

    [Fact]
    public async Task A_release_checks_its_time_and_its_queue()
    {
        await Api.OkAsync("POST queues", "{'name':'released','partitions':1}");
        JsonNode result = await Api.OkAsync("POST queues/released/release", "{}");
        Assert.Equal((0, 0), ((int)result["consumers"]!, (int)result["jobs"]!));
        (await Api.SendAsync("POST queues/released/release", "{'heldMs':5}")).Problem(400, "heldMs");
        (await Api.SendAsync("POST queues/unreleased/release", "{}")).Problem(404);
    }

    [Fact]
    public async Task Policies_are_set_described_changed_and_removed()
    {
        await Api.OkAsync(
            "POST queues",
            "{'name':'ruled','ttlMs':60000,'maxLength':5,'overflow':'drop-oldest','unusedExpiryMs':3600000,"
            + "'singleActiveConsumer':true,'consumerTimeoutMs':9000,'retryOvertaking':true}");
        QueueSettings settings = new()
        {
            TimeToLive = TimeSpan.FromMinutes(1),
            MaxLength = 5,
            Overflow = QueueOverflow.DropOldest,
            UnusedExpiry = TimeSpan.FromHours(1),
            SingleActiveConsumer = true,
            ConsumerTimeout = TimeSpan.FromSeconds(9),
            RetryOvertaking = true,
        };
        await cluster.Sdk.Queues.CreateAsync("ruled-too", settings, Token);
        QueuePolicies expected = new()
        {
            TtlMs = 60_000,
            MaxLength = 5,
            Overflow = QueuePolicies.DropOldest,
            UnusedExpiryMs = 3_600_000,
            SingleActiveConsumer = true,
            ConsumerTimeoutMs = 9000,
            RetryOvertaking = true,
        };
        Assert.Equal((expected, expected), (await PoliciesAsync("ruled"), await PoliciesAsync("ruled-too")));
        Assert.Single((await Api.OkAsync("GET queues/ruled"))["partitions"]!.AsArray());

        // A refusal of one part leaves the other unchanged.
        (await Api.SendAsync("PATCH queues/ruled", "{'ttlMs':1,'unusedExpiryMs':5}")).Problem(400, "at least 1000");
        (await Api.SendAsync("PATCH queues/ruled", "{'ttlMs':1,'configs':{'share.record.ttl.ms':2}}")).Problem(400);
        await Api.OkAsync("PATCH queues/ruled", "{'maxLength':-1,'consumerTimeoutMs':0,'singleActiveConsumer':false}");
        await cluster.Sdk.Queues.ConfigureAsync("ruled", new QueuePolicies { UnusedExpiryMs = 0 }.ToConfigs(), Token);

        Assert.Equal(
            expected with
            {
                MaxLength = null,
                ConsumerTimeoutMs = 0,
                SingleActiveConsumer = false,
                UnusedExpiryMs = null,
            },
            await PoliciesAsync("ruled"));
        Assert.Equal(60_000, (int)(await Api.OkAsync("GET queues/ruled"))["policies"]!["ttlMs"]!);
        (await Api.SendAsync("PATCH queues/ruled.dlq", "{'maxLength':-1}")).Problem(400, "not a queue");
    }

    private async Task<QueuePolicies?> PoliciesAsync(string name)
    {
        // Each broker describes the policies from its own metadata.
        foreach (TestBroker broker in cluster.Cluster.Brokers)
            Assert.True(await broker.Node.Cluster!.BarrierAsync(TimeSpan.FromMinutes(1), Token));
        return (await cluster.Sdk.Queues.DescribeUsageAsync(name, Token))!.Policies;
    }
}
