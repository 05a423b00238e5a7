using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Broker.HttpApi.Tests;

[Collection(nameof(SharedCluster))]
public sealed class AdministrationTests(ApiCluster cluster)
{
    private ApiClient Api => cluster.Api;

    [Fact]
    public async Task Paging_skips_nothing_when_an_earlier_item_is_deleted()
    {
        await Task.WhenAll("abc".Select(name => Api.CreateAsync($"page-{name}")));

        JsonNode first = await Api.OkAsync("GET topics?search=PAGE-&limit=2&internal=true");
        await Api.OkAsync("DELETE topics/page-a");
        JsonNode second = await Api.OkAsync($"GET topics?search=page-&limit=2&after={first["next"]}");

        Assert.Equal(["page-a", "page-b"], Column(first["items"], "name"));
        Assert.Equal(["page-c"], Column(second["items"], "name"));
        Assert.Equal((3, 2), ((int)first["total"]!, (int)second["total"]!));
        Assert.Null(second["next"]);
    }

    [Theory]
    [InlineData("topics/configured", "retention.ms")]
    [InlineData("groups/configured", "consumer.session.timeout.ms")]
    [InlineData("brokers/default", "log.retention.bytes")]
    [InlineData("brokers/1", "log.retention.bytes")]
    [InlineData("brokers/2", "log.retention.bytes")]
    public async Task A_config_is_set_and_reset(string resource, string name)
    {
        await Api.SendAsync("POST topics", "{'name':'configured'}");
        async Task<string?> SetAsync(string value)
        {
            await Api.OkAsync($"PATCH {resource}/configs", $"{{'configs':{{'{name}':{value}}}}}");
            return (string?)(await Api.OkAsync($"GET {resource}/configs"))["configs"]!.AsArray()
                .SingleOrDefault(config => $"{config!["name"]}" == name)?["value"];
        }

        Assert.Equal("55555", await SetAsync("55555"));
        Assert.NotEqual("55555", await SetAsync("null"));
    }

    [Theory]
    [InlineData("lag-1", "a/b é")]
    [InlineData("lag-2", "a%2Fb")]
    public async Task A_group_shows_its_lag_and_is_reset(string topic, string group)
    {
        string path = "groups/" + Uri.EscapeDataString(group);
        await Api.CreateAsync(topic);
        await Api.ProduceAsync(topic, Enumerable.Repeat("{'value':1}", 5));
        await cluster.Sdk.Groups.ResetAsync(group, [new(new(topic, 0), null, new(1))], Token);

        await Api.OkAsync($"POST {path}/offsets/reset", $"{{'topic':'{topic}','to':'latest','dryRun':true}}");
        Assert.Equal(4, (int)(await Api.OkAsync($"GET {path}"))["lag"]!);
        await Api.OkAsync($"POST {path}/offsets/reset", $"{{'topic':'{topic}','offset':3}}");
        Assert.Equal(["2"], Column((await Api.OkAsync($"GET {path}/offsets"))["items"], "lag"));
        Assert.Contains(group, Column((await Api.OkAsync("GET groups"))["items"], "id"));
        await Api.OkAsync($"DELETE {path}");
        (await Api.SendAsync($"GET {path}")).Problem(404);
    }

    [Theory]
    [InlineData("groups", "lag")]
    [InlineData("queues", "backlog")]
    public async Task A_reset_stays_within_the_purged_log(string kind, string remaining)
    {
        string name = $"purged-{kind}";
        await Api.CreateAsync(name, 2);
        await Api.ProduceAsync(name, Enumerable.Repeat("{'value':1,'partition':1}", 5));
        await (kind == "groups"
            ? cluster.Sdk.Groups.ResetAsync(name, [new(new(name, 1), null, new(0))], Token)
            : cluster.Sdk.Queues.ResetAsync(name, [new(new(name, 1), null, new(0))], Token));

        (await Api.SendAsync($"POST topics/{name}/purge", "{'partition':1,'before':6}")).Problem(400, "0 to 5");
        JsonNode purged = await Api.OkAsync($"POST topics/{name}/purge", "{'partition':1,'before':2}");
        Assert.Equal(2, (int)purged["deleted"]!);
        await Api.UntilAsync($"GET {kind}/{name}", reply => (int?)reply.Json[remaining] == 3);
        (string Target, string To)[] resets =
        [
            ("'offset':0", "2"), ("'offset':9", "5"), ("'time':0", "2"), ("'time':9000000000000", "5"),
            ("'to':'latest'", "5"), ("'to':'earliest'", "2"), ("'offset':4", "4"),
        ];
        foreach ((string target, string to) in resets)
        {
            string body = $"{{'topic':'{name}','partitions':[1,1],{target}}}";
            Assert.Equal([to], Column((await Api.OkAsync($"POST {kind}/{name}/offsets/reset", body))["offsets"], "to"));
        }

        Assert.Equal(1, (int)(await Api.OkAsync($"GET {kind}/{name}"))[remaining]!);
    }

    [Fact]
    public async Task A_group_with_a_member_shows_its_assignment_and_cannot_be_changed()
    {
        await Api.CreateAsync("busy");
        await Api.ProduceAsync("busy", "{'value':1}");
        await using var consumer = cluster.Sdk.CreateConsumer<string, string>(new() { GroupId = "busy" });
        consumer.Subscribe("busy");
        await using var records = consumer.ReadAsync(Token).GetAsyncEnumerator(Token);
        await records.MoveNextAsync();

        JsonNode? members = (await Api.OkAsync("GET groups/busy"))["members"];
        Assert.Equal(["busy"], Column(members![0]!["assignment"], "topic"));
        Assert.Equal(Column(members, "id"), Column((await Api.OkAsync("GET groups/busy/offsets"))["items"], "member"));
        (await Api.SendAsync("DELETE groups/busy")).Problem(409, "has members");
        (await Api.SendAsync("POST groups/busy/offsets/reset", "{'topic':'busy','offset':0}")).Problem(409);
        (await Api.SendAsync("DELETE groups/busy/offsets/busy")).Problem(409, "subscribed");
    }

    [Fact]
    public async Task Offsets_are_sorted_by_lag_and_deleted_by_topic()
    {
        const string Path = "groups/forgetful/offsets";
        foreach ((string topic, int records) in new[] { ("reset", 10), ("remembered", 9) })
        {
            await Api.CreateAsync(topic);
            await Api.ProduceAsync(topic, Enumerable.Repeat("{'value':1}", records));
            await cluster.Sdk.Groups.ResetAsync("forgetful", [new(new(topic, 0), null, new(0))], Token);
        }

        Assert.Equal(["10", "9"], Column((await Api.OkAsync($"GET {Path}?sort=lag&descending=true"))["items"], "lag"));
        (await Api.SendAsync($"GET {Path}?sort=weight")).Problem(400, "end_offset");
        Assert.False((bool)(await Api.OkAsync($"DELETE {Path}/reset?dryRun=true"))["applied"]!);
        Assert.Equal(["10"], Column((await Api.OkAsync($"DELETE {Path}/reset"))["offsets"], "lag"));
        Assert.Equal(["remembered"], Column((await Api.OkAsync($"GET {Path}"))["items"], "topic"));
        (await Api.SendAsync($"DELETE {Path}/reset")).Problem(404, "no offsets");
    }

    [Fact]
    public async Task A_share_group_of_an_ordinary_topic_is_listed_with_its_counts()
    {
        await Api.CreateAsync("counted");
        await Api.ProduceAsync("counted", Enumerable.Repeat("{'value':1}", 3));
        await cluster.Sdk.Queues.ResetAsync("counters", [new(new("counted", 0), null, new(0))], Token);
        await Api.OkAsync("POST queues/counters/receive", "{'topic':'counted','limit':1,'waitMs':30000}");

        await Api.UntilAsync("GET queues?search=counters&usage=true&sort=ready", reply =>
            reply.Json["items"]![0]!["queueUsage"] is { } usage
            && $"{usage["ready"]} {usage["inFlight"]} {usage["consumers"]}" == "2 1 1");
    }

    [Fact]
    public async Task A_refusal_of_the_metadata_leader_keeps_its_reason()
    {
        await Api.CreateAsync("unmoved");

        JsonNode problem = (await Api.SendAsync("PUT reassignments/unmoved/0", "{'replicas':[9]}")).Problem(400, "9");

        Assert.Equal("INVALID_REPLICA_ASSIGNMENT", (string?)problem["reason"]);
    }

    [Fact]
    public async Task A_partition_is_reassigned_and_stays_readable()
    {
        await Api.CreateAsync("moved");
        await Api.ProduceAsync("moved", "{'value':'kept'}");

        await Api.OkAsync("PUT reassignments/moved/0", "{'replicas':[3]}");
        await Api.UntilAsync("GET reassignments?search=moved", reply => (int)reply.Json["total"]! == 0);

        Assert.Equal(["kept"], await Api.ReadAllAsync("moved"));
        JsonNode partition = (await Api.OkAsync("GET topics/moved/partitions"))["items"]![0]!;
        Assert.Equal(("[3]", 1), (partition["replicas"]!.ToJsonString(), (int)partition["endOffset"]!));
    }

    [Fact]
    public async Task The_OpenAPI_document_describes_bodies_and_errors()
    {
        Reply reply = await Api.SendAsync("GET openapi.json");
        JsonNode schemas = reply.Json["components"]!["schemas"]!;

        Assert.Equal("[\"key\"]", schemas["NewHeader"]!["required"]!.ToJsonString());
        Assert.NotNull(schemas["NewRecord"]!["properties"]!["valueSchemaId"]);
        Assert.NotNull(schemas["QueueRecord"]!["properties"]!["valueError"]);
        Assert.All(
            Regex.Matches(reply.Text, @"#/components/schemas/([^""]+)"),
            reference => Assert.NotNull(schemas[reference.Groups[1].Value]));
        Assert.All(reply.Json["paths"]!.AsObject().SelectMany(path => path.Value!.AsObject()), operation =>
        {
            Assert.NotNull(operation.Value!["summary"]);
            Assert.NotNull(operation.Value["responses"]!["default"]);
        });
    }
}
