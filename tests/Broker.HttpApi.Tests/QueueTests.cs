using System.Collections.Concurrent;
using System.Text.Json.Nodes;

namespace Broker.HttpApi.Tests;

[Collection(nameof(SharedCluster))]
public sealed class QueueTests(ApiCluster cluster)
{
    private ApiClient Api => cluster.Api;

    [Fact]
    public async Task A_queue_is_created_once_refuses_jobs_when_full_and_is_deleted_by_force()
    {
        const string Queue = "{'name':'tiny','partitions':1,'replicationFactor':1,'maxBytes':1,"
            + "'configs':{'min.insync.replicas':1}}";
        Assert.Equal(201, (await Api.SendAsync("POST queues", Queue)).Status);
        await Api.ProduceAsync("tiny", "{'value':'a'}");
        Assert.Equal(200, (await Api.SendAsync("POST queues", Queue)).Status);
        JsonNode full = (await Api.SendAsync("POST topics/tiny/records", "{'records':[{'value':'b'}]}")).Problem(429);
        Assert.Equal("BACKLOG_FULL", (string?)full["reason"]);

        JsonNode received = await Api.OkAsync("POST queues/tiny/receive", "{'waitMs':30000}");
        Assert.Equal(["a"], Column(received["records"], "value"));
        JsonNode kept = (await Api.SendAsync("DELETE queues/tiny")).Problem(409, "'tiny' was not deleted: it has");
        Assert.Equal(("NOT_EMPTY", "tiny"), ((string?)kept["reason"], (string?)kept["subject"]));
        Assert.Contains("force=true", (string?)kept["remedy"]);
        Assert.DoesNotContain("force", (string?)kept["detail"]);
        (await Api.SendAsync("POST queues/none/redrive", "{}")).Problem(400, "Group 'none' cannot be redriven: it has");
        await Api.OkAsync("DELETE queues/tiny?force=true");
        (await Api.SendAsync("GET topics/tiny")).Problem(404);
    }

    [Fact]
    public async Task A_deletion_names_the_dead_letter_topic_that_it_keeps()
    {
        await Api.OkAsync("POST queues", "{'name':'owner','partitions':1}");
        await Api.OkAsync(
            "POST queues", "{'name':'guest','configs':{'errors.deadletterqueue.topic.name':'owner.dlq'}}");

        Assert.Equal(["owner.dlq"], (await Api.SendAsync("DELETE queues/owner")).Headers.GetValues("X-Kept-Topic"));
        Assert.False((await Api.SendAsync("DELETE queues/guest")).Headers.Contains("X-Kept-Topic"));
    }

    [Fact]
    public async Task Workers_get_each_record_once_and_acknowledge_through_another_broker()
    {
        await CreateAsync("jobs", 3);
        ApiClient other = await cluster.ConnectAsync(2);
        ConcurrentBag<string> done = [];
        Task workers = Task.WhenAll(Enumerable.Range(1, 4).Select(async limit =>
        {
            for (long deadline = Environment.TickCount64 + 60_000; done.Count < 30;)
            {
                Assert.True(Environment.TickCount64 < deadline);
                JsonArray records = await ReceiveAsync("jobs", limit, waitMs: 100);
                Assert.InRange(records.Count, 0, limit);
                Assert.All(Column(records, "deliveryCount"), count => Assert.Equal("1", count));
                if (records.Count > 0)
                    await other.OkAsync("POST queues/jobs/acknowledge", Acknowledgement(records, "accept"));
                Array.ForEach(Column(records, "value"), done.Add);
            }
        }));

        await Api.ProduceAsync("jobs", Enumerable.Range(10, 30).Select(i => $"{{'value':{i},'partition':{i % 3}}}"));
        await workers;

        Assert.Equal(Enumerable.Range(10, 30).Select(i => $"{i}"), done.Order());
        Assert.Equal(0, (int)(await Api.OkAsync("GET queues/jobs"))["backlog"]!);
        Assert.Contains("jobs", Column((await Api.OkAsync("GET queues"))["items"], "id"));
        Assert.DoesNotContain("jobs", Column((await Api.OkAsync("GET groups"))["items"], "id"));
        await Api.OkAsync("DELETE queues/jobs");
        (await Api.SendAsync("GET queues/jobs")).Problem(404);
    }

    [Fact]
    public async Task A_record_is_released_rejected_and_redriven()
    {
        const string Acknowledge = "POST queues/mail/acknowledge";
        await Api.CreateAsync("mail.dead");
        await CreateAsync("mail", 1, ",'errors.deadletterqueue.topic.name':'mail.dead'");
        await Api.ProduceAsync("mail", "{'value':'hello'}");

        JsonArray first = await ReceiveAsync("mail");
        await Api.OkAsync(Acknowledge, Acknowledgement(first, "renew"));
        Assert.Empty(await ReceiveAsync("mail", waitMs: 0));
        await Api.OkAsync(Acknowledge, Acknowledgement(first, "release"));
        JsonArray second = await ReceiveAsync("mail");
        Reply stale = await Api.SendAsync(Acknowledge, Acknowledgement(first, "accept"));
        await Api.OkAsync(Acknowledge, Acknowledgement(second, "reject"));

        Assert.Equal(["2"], Column(second, "deliveryCount"));
        Assert.Equal(["failed"], Column(stale.Problem(409, "INVALID_RECORD_STATE")["results"], "status"));
        (await Api.SendAsync(Acknowledge, "{'receipts':['x']}")).Problem(400, "receipt");
        Assert.Equal("mail.dead", $"{(await Api.OkAsync("GET queues/mail"))["deadLetterTopic"]}");
        Assert.Contains("rejected", (await Api.SendAsync("GET topics/mail.dead/records?waitMs=60000")).Text);
        JsonNode described = await Api.OkAsync("GET queues/mail");
        Assert.Equal(1, (int)described["deadLetters"]!);
        Assert.Equal(["http"], Column(described["consumers"], "protocol"));
        Assert.Equal(1, (int)(await Api.OkAsync("POST queues/mail/redrive", "{}"))["redriven"]!);
        Assert.Equal(["hello"], Column(await ReceiveAsync("mail"), "value"));
    }

    [Fact]
    public async Task Jobs_have_groups_and_priorities_and_workers_have_selectors_and_reasons()
    {
        const string Receive = "POST queues/sorted/receive", Produce = "POST topics/sorted/records";
        await Api.OkAsync("POST queues", "{'name':'sorted','partitions':1}");
        string[] jobs = ["{'value':'a'}", "{'value':'b','groupId':'g','ttlMs':600000}", "{'value':'c','priority':9}"];
        await Api.ProduceAsync("sorted", ["{'value':'later','priority':9,'delayMs':600000}", .. jobs]);

        Assert.Equal(["c"], Column(await ReceiveAsync("sorted"), "value"));
        JsonNode selected = await Api.OkAsync(Receive, "{'selector':'JMSXGroupID IS NOT NULL','waitMs':60000}");
        string failure = $"'receipts':['{selected["records"]![0]!["receipt"]}'],'reason':'No price.'";
        (await Api.SendAsync("POST queues/sorted/acknowledge", $"{{{failure}}}")).Problem(400, "reason");
        await Api.OkAsync("POST queues/sorted/acknowledge", $"{{{failure},'outcome':'reject'}}");

        JsonNode letters = (await Api.OkAsync("POST queues/sorted.dlq/receive", "{'waitMs':60000}"))["records"]!;
        Assert.Equal(["b"], Column(letters, "value"));
        Assert.Contains("No price.", Column(letters[0]!["headers"], "value"));
        Assert.Contains("600000", Column(letters[0]!["headers"], "value"));
        (await Api.SendAsync(Receive, "{'selector':'a = '}")).Problem(400, "position 5");
        (await Api.SendAsync(Produce, "{'records':[{'value':'a','priority':10}]}")).Problem(400, "priority");
    }

    [Fact]
    public async Task A_consumer_group_cannot_be_used_as_a_queue()
    {
        await Api.CreateAsync("streamed");
        await cluster.Sdk.Groups.ResetAsync("streamed", [new(new("streamed", 0), null, new(0))], Token);

        (await Api.SendAsync("POST queues/streamed/receive", "{'topic':'streamed'}")).Problem(404, "not a share group");
    }

    [Fact]
    public async Task A_reset_delivers_accepted_records_again()
    {
        const string Reset = "POST queues/replay/offsets/reset";
        await CreateAsync("replay", 1);
        await Api.ProduceAsync("replay", "{'value':'a'}");
        await Api.OkAsync("POST queues/replay/acknowledge", Acknowledgement(await ReceiveAsync("replay"), "accept"));

        JsonNode preview = await Api.OkAsync(Reset, "{'topic':'replay','to':'earliest','dryRun':true}");
        Assert.Equal(["1"], Column(preview["offsets"], "from"));
        Assert.Empty(await ReceiveAsync("replay", waitMs: 0));

        await Api.OkAsync(Reset, "{'topic':'replay','to':'earliest'}");
        Assert.Equal(["a"], Column(await ReceiveAsync("replay"), "value"));
    }

    [Fact]
    public async Task A_queue_that_named_an_internal_topic_can_be_deleted()
    {
        await CreateAsync("stray", 1);
        Assert.Empty(await ReceiveAsync("stray", waitMs: 0));
        (await Api.SendAsync("POST queues/stray/receive", "{'topic':'__consumer_offsets'}")).Problem(400, "internal");

        await Api.OkAsync("DELETE queues/stray");

        (await Api.SendAsync("GET queues/stray")).Problem(404);
    }

    private static string Acknowledgement(JsonArray records, string outcome) =>
        $"{{'receipts':['{string.Join("','", Column(records, "receipt"))}'],'outcome':'{outcome}'}}";

    private async Task CreateAsync(string name, int partitions, string configs = "")
    {
        await Api.OkAsync(
            $"PATCH groups/{name}/configs", $"{{'configs':{{'share.auto.offset.reset':'earliest'{configs}}}}}");
        await Api.CreateAsync(name, partitions);
    }

    private async Task<JsonArray> ReceiveAsync(string name, int limit = 1, int waitMs = 60_000)
    {
        string body = $"{{'topic':'{name}','limit':{limit},'waitMs':{waitMs}}}";
        return (await Api.OkAsync($"POST queues/{name}/receive", body))["records"]!.AsArray();
    }
}
