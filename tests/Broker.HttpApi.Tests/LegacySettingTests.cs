using System.Text.Json.Nodes;
using Broker.Client.SchemaRegistry;
using Broker.Schemas;
using Broker.Testing;

namespace Broker.HttpApi.Tests;

/// <summary>The <c>legacy.*</c> settings for queues and schemas, each switched on and off.</summary>
[Trait("Tier", "Default")]
public sealed class LegacySettingTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_user_without_access_to_the_topic_deletes_only_the_group(bool isOn)
    {
        await using var cluster = new SecureApiCluster { Options = With("legacy.queue.delete.group.only", isOn) };
        await cluster.InitializeAsync();
        ApiClient admin = cluster.Admin, user = cluster.Api.As("app", "password");
        await admin.OkAsync("PUT users/app", "{'password':'password'}");
        await admin.OkAsync(
            "POST acls",
            "{'acls':[{'principal':'User:app','operation':'Delete','resourceType':'Group','resourceName':'jobs'}]}");
        await admin.OkAsync("POST queues", "{'name':'jobs','partitions':1}");
        await admin.ProduceAsync("jobs", "{'value':'a'}");

        if (!isOn)
            (await user.SendAsync("DELETE queues/jobs")).Problem(403, "broker group delete");
        await user.OkAsync(isOn ? "DELETE queues/jobs" : "DELETE groups/jobs");

        (await admin.SendAsync("DELETE groups/jobs")).Problem(404);
        Assert.Single(await admin.ReadAllAsync("jobs"));
        await admin.OkAsync("DELETE queues/jobs?force=true");
        (await admin.SendAsync("GET topics/jobs")).Problem(404);
    }

    [Fact]
    public async Task The_old_rule_for_queues_does_not_let_a_deletion_of_the_topic_discard_jobs()
    {
        await using var cluster = new SecureApiCluster { Options = With("legacy.queue.delete.group.only", true) };
        await cluster.InitializeAsync();
        ApiClient admin = cluster.Admin;
        await admin.OkAsync("PUT users/app", "{'password':'password'}");
        foreach (string type in (string[])["Group", "Topic"])
        {
            string acl = $"'principal':'User:app','operation':'Delete','resourceType':'{type}','resourceName':'jobs'";
            await admin.OkAsync("POST acls", $"{{'acls':[{{{acl}}}]}}");
        }

        await admin.OkAsync("POST queues", "{'name':'jobs','partitions':1}");
        await admin.ProduceAsync("jobs", "{'value':'a'}");

        (await cluster.Api.As("app", "password").SendAsync("DELETE topics/jobs")).Problem(403);

        Assert.Single(await admin.ReadAllAsync("jobs"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Finished_jobs_after_a_delayed_one_fill_the_queue(bool isOn)
    {
        await using var cluster = new ApiCluster { Options = With("legacy.queue.count.finished.jobs", isOn) };
        await cluster.InitializeAsync();
        ApiClient api = cluster.Api;
        await api.OkAsync("POST queues", "{'name':'jobs','partitions':1,'maxBytes':10000}");
        await api.ProduceAsync("jobs", "{'value':'later','delayMs':3600000}");
        await api.ProduceAsync("jobs", $"{{'value':'{new string('x', 12_000)}'}}");
        JsonNode received = await api.OkAsync("POST queues/jobs/receive", "{'waitMs':60000}");
        await api.OkAsync("POST queues/jobs/acknowledge", $"{{'receipts':['{received["records"]![0]!["receipt"]}']}}");

        const string Produce = "POST topics/jobs/records", Job = "{'records':[{'value':1}]}";
        if (isOn)
            (await api.SendAsync(Produce, Job)).Problem(429);
        else
            await api.UntilAsync(Produce, reply => reply.Status == 200, Job);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Only_readable_Protobuf_changes_become_compatible(bool isOn)
    {
        await using var cluster = new ApiCluster { Options = With("legacy.schema.protobuf.rules", isOn) };
        await cluster.InitializeAsync();
        using SchemaRegistryClient registry = new(cluster.Cluster.SchemaRegistryUrl);
        (string Old, string New, bool IsAccepted)[] changes =
        [
            ("required bool a = 1;", "optional bool b = 2;", isOn),
            ("optional int32 a = 1;", "repeated int32 a = 1;", isOn),
            ("required int32 a = 1;", "optional int32 a = 1;", isOn),
            ("oneof o { bool a = 1; bool b = 2; }", "optional bool a = 1;", isOn),
            ("oneof o { bool a = 1; bool b = 2; }", "oneof o { bool a = 1; }", false),
            ("repeated int32 a = 1;", "optional int32 a = 1;", false),
        ];

        foreach ((int index, (string old, string changed, bool isAccepted)) in changes.Index())
        {
            await RegisterAsync(old);
            if (isAccepted)
                await RegisterAsync(changed);
            else
                Assert.Contains("M.", (await Assert.ThrowsAnyAsync<Exception>(() => RegisterAsync(changed))).Message);

            Task RegisterAsync(string fields) =>
                registry.RegisterAsync($"s{index}", new(SchemaType.Protobuf, $"message M {{{fields}}}"), token: Token);
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_long_decimal_is_a_string_of_its_bytes_and_can_be_produced_again(bool isOn)
    {
        await using var cluster = new ApiCluster { Options = With("legacy.schema.avro.bytes", isOn) };
        await cluster.InitializeAsync();
        using SchemaRegistryClient registry = new(cluster.Cluster.SchemaRegistryUrl);
        const string Schema = """{"type":"bytes","logicalType":"decimal","precision":60}""";
        int id = await registry.RegisterAsync("t-value", new(SchemaType.Avro, Schema), token: Token);

        // As text, the bytes of the second value look like another amount.
        byte[][] payloads = [[12], [.. "11111111111111111"u8]];
        string[] values = [.. payloads.Select(each => Convert.ToBase64String(WireFormat.Frame(id, each)))];
        await cluster.Api.CreateAsync("t");
        await cluster.Api.ProduceAsync("t", values.Select(value => $"{{'valueBase64':'{value}'}}"));

        Reply page = await cluster.Api.SendAsync("GET topics/t/records?encoding=schema");
        await cluster.Api.OkAsync("POST topics/t/records", page.Text);

        Assert.Equal(
            ["12", isOn ? "\"11111111111111111\"" : "16739223571200988571312043433820001743153"],
            page.Json["records"]!.AsArray().Select(record => record!["value"]!.ToJsonString()));
        JsonNode copies = await cluster.Api.OkAsync("GET topics/t/records?encoding=base64&from=2");
        Assert.Equal(values, Column(copies["records"], "value"));
    }

    private static TestClusterOptions With(string setting, bool isOn) =>
        new() { Brokers = 1, Settings = { [setting] = isOn ? "true" : "false" } };
}
