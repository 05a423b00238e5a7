using System.Text.Json.Nodes;
using Broker.Client;
using Broker.Client.Groups;

namespace Broker.HttpApi.Tests;

[Collection(nameof(SharedCluster))]
public sealed class ActivityTests(ApiCluster cluster)
{
    private ApiClient Api => cluster.Api;

    [Fact]
    public async Task Topics_are_paged_in_the_order_of_their_size_on_all_brokers()
    {
        foreach ((string name, int bytes) in ((string, int)[])[("sized-a", 9000), ("sized-b", 90_000), ("sized-c", 1)])
        {
            await Api.CreateAsync(name);
            await Api.ProduceAsync(name, $"{{'value':'{new string('x', bytes)}'}}");
        }

        const string Line = "GET topics?search=sized-&sort=bytes&descending=true&limit=2";
        JsonNode first = (await Api.UntilAsync(Line, reply => reply.Json["items"] is JsonArray items
            && (long?)items[0]!["usage"]!["bytes"] > 3 * 90_000 && (long?)items[1]!["usage"]!["bytes"] > 9000)).Json;
        Assert.Equal(["sized-b", "sized-a"], Column(first["items"], "name"));
        Assert.Equal(["sized-c"], Column((await Api.OkAsync($"{Line}&after={first["next"]}"))["items"], "name"));
        Assert.Equal(
            ["sized-c", "sized-b", "sized-a"],
            Column((await Api.OkAsync("GET topics?search=sized-&descending=true"))["items"], "name"));
        (await Api.SendAsync("GET topics?sort=weight")).Problem(400, "bytes_in");
    }

    [Fact]
    public async Task Consumers_have_their_lag_over_all_leaders()
    {
        await Api.OkAsync("POST topics", "{'name':'spread','partitions':3,'replicationFactor':1}");
        OffsetReset[] starts = [.. Enumerable.Range(0, 3).Select(i => new OffsetReset(new("spread", i), null, new(0)))];
        await cluster.Sdk.Groups.ResetAsync("spread-group", starts, Token);
        await Api.OkAsync("POST queues/spread-share/receive", "{'topic':'spread'}");
        await Api.ProduceAsync("spread", Enumerable.Range(0, 6).Select(i => $"{{'value':1,'partition':{i % 3}}}"));

        Reply reply = await Api.UntilAsync(
            "GET topics/spread/consumers", each => Column(each.Json["items"], "lag") is ["6", "6"]);
        Assert.Equal(["false", "true"], Column(reply.Json["items"], "isShare"));
        foreach (string path in (string[])["groups/spread-group", "queues/spread-share"])
            await Api.UntilAsync($"GET {path}", each => (long?)each.Json["lagStatus"]?["ageMs"] > 0);
    }

    [Fact]
    public async Task Another_brokers_connections_are_searched_and_paged()
    {
        ClientOptions options = ClientOptions.For($"{cluster.Cluster[2].Address}") with { ClientId = "lister" };
        await using BrokerClient first = await BrokerClient.ConnectAsync(options, Token);
        await using BrokerClient second = await BrokerClient.ConnectAsync(options, Token);

        JsonNode page = await Api.OkAsync("GET brokers/2/connections?search=LISTER&limit=1");
        JsonNode rest = await Api.OkAsync($"GET brokers/2/connections?search=LISTER&after={page["next"]}");
        JsonNode found = Assert.Single(page["items"]!.AsArray())!;
        Assert.Equal(
            ["lister", "User:ANONYMOUS", "127.0.0.1"],
            ((string[])["clientId", "principal", "address"]).Select(field => $"{found[field]}"));
        Assert.StartsWith("broker-dotnet ", $"{found["software"]}");
        Assert.Equal((int)page["total"]! - 1, rest["items"]!.AsArray().Count);
        Assert.Null(rest["next"]);
        (await Api.SendAsync("GET brokers/9/connections")).Problem(404, "not registered");
    }

    [Fact]
    public async Task Quotas_are_set_merged_and_removed()
    {
        const string Entity = "'user':'limited','clientId':'<default>'";
        await Api.OkAsync("PATCH quotas", $"{{{Entity},'limits':{{'producer_byte_rate':5,'consumer_byte_rate':6}}}}");
        await Api.OkAsync("PATCH quotas", $"{{{Entity},'limits':{{'producer_byte_rate':null}}}}");
        JsonNode quota = Assert.Single((await Api.OkAsync("GET quotas?search=limited"))["items"]!.AsArray())!;
        Assert.Equal(
            ("<default>", """{"consumer_byte_rate":6}"""), ($"{quota["clientId"]}", quota["limits"]!.ToJsonString()));

        (await Api.SendAsync("PATCH quotas", $"{{{Entity},'limits':{{'speed':1}}}}")).Problem(400, "It supports");
        (await Api.SendAsync("PATCH quotas", $"{{{Entity},'limits':{{'x':'1'}}}}")).Problem(400, "Send a number");
        (await Api.SendAsync("PATCH quotas", $"{{{Entity},'limits':{{}}}}")).Problem(400, "empty");
        (await Api.SendAsync("PATCH quotas", "{'limits':{'producer_byte_rate':1}}")).Problem(400, "applies to");
        await Api.OkAsync("PATCH quotas", $"{{{Entity},'limits':{{'consumer_byte_rate':null}}}}");
        Assert.Equal(0, (int)(await Api.OkAsync("GET quotas?search=limited"))["total"]!);
    }

    [Fact]
    public async Task A_purge_deletes_only_what_it_names()
    {
        await Api.CreateAsync("purged", 2);
        await Api.ProduceAsync("purged", Enumerable.Range(0, 6).Select(i => $"{{'value':{i},'partition':{i % 2}}}"));
        foreach (string body in (string[])["{'before':1}", "{'partition':0,'before':4}", "{'partition':0,'before':-1}"])
            (await Api.SendAsync("POST topics/purged/purge", body)).Problem(400, "before");
        (await Api.SendAsync("POST topics/purged/purge", "{'partition':2}")).Problem(404);
        (await Api.SendAsync("POST topics/purged/purge", "{'partitions':[0]}")).Problem(400);

        Assert.Equal(2, (int)(await Api.OkAsync("POST topics/purged/purge", "{'partition':0,'before':2}"))["deleted"]!);
        Assert.Equal(["1", "3", "4", "5"], (await Api.ReadAllAsync("purged")).Order());
        Assert.Equal(4, (int)(await Api.OkAsync("POST topics/purged/purge", "{}"))["deleted"]!);
        Assert.Empty(await Api.ReadAllAsync("purged"));
    }

    [Fact]
    public async Task One_dead_letter_is_redriven_unchanged_and_the_others_stay_for_a_full_run()
    {
        const string Redrive = "POST queues/single/redrive";
        await Api.OkAsync("POST queues", "{'name':'single','partitions':1}");
        await Api.ProduceAsync(
            "single", "{'value':'a'}", "{'key':'k','value':null,'headers':[{'key':'h','value':'v'}]}");
        JsonNode received = await Api.OkAsync("POST queues/single/receive", "{'limit':2,'waitMs':30000}");
        string receipts = string.Join("','", Column(received["records"], "receipt"));
        await Api.OkAsync("POST queues/single/acknowledge", $"{{'receipts':['{receipts}'],'outcome':'reject'}}");
        await Api.UntilAsync("GET topics/single.dlq/records", reply => reply.Json["records"]!.AsArray().Count == 2);
        await Api.ProduceAsync("single.dlq", "{'value':'foreign'}");

        (await Api.SendAsync(Redrive, "{'offset':1}")).Problem(400, "partition and offset");
        (await Api.SendAsync(Redrive, "{'partition':0,'offset':2}")).Problem(400, "not a dead letter");
        (await Api.SendAsync(Redrive, "{'partition':0,'offset':3}")).Problem(404, "no record");
        (await Api.SendAsync(Redrive, "{'partition':0,'offset':1,'targetTopic':'single.dlq'}")).Problem(400, "itself");
        await Api.OkAsync(Redrive, "{'partition':0,'offset':0,'dryRun':true}");
        await Api.OkAsync(Redrive, "{'partition':0,'offset':1,'onlyIfWaiting':true}");
        Assert.Equal(1, (int)(await Api.OkAsync(Redrive, "{'partition':0,'offset':1}"))["skipped"]!);
        const string Again = "{'partition':0,'offset':1,'onlyIfWaiting':false,'dryRun':true}";
        Assert.Equal(1, (int)(await Api.OkAsync(Redrive, Again))["redriven"]!);

        JsonNode copy = Assert.Single((await Api.OkAsync("GET topics/single/records?from=2"))["records"]!.AsArray())!;
        Assert.Equal(("k", null), ((string?)copy["key"], (string?)copy["value"]));
        Assert.Equal(["h"], Column(copy["headers"], "key"));
        Assert.Equal(1, (int)(await Api.OkAsync(Redrive, "{'dryRun':true}"))["redriven"]!);
    }
}
