using System.Text.Json.Nodes;

namespace Broker.HttpApi.Tests;

[Collection(nameof(SharedCluster))]
public sealed class ProtectionTests(ApiCluster cluster)
{
    private ApiClient Api => cluster.Api;

    [Fact]
    public async Task A_protected_topic_is_deleted_only_after_its_protection_is_lifted()
    {
        const string Shorter = "{'action':'configure','kind':'topic','name':'kept.a','configs':{'retention.ms':1000}}";
        await Api.CreateAsync("kept.a", 1);
        (await Api.SendAsync("PUT protections/kept.", "{'prefixed':true}")).Problem(400, "takes no body");
        Assert.Equal(1, (int)(await Api.OkAsync("PUT protections/kept.?prefixed=true"))["topics"]!);

        Assert.Equal(
            """[{"name":"kept.","prefixed":true}]""",
            (await Api.OkAsync("GET topics/kept.a"))["protections"]?.ToJsonString());

        (await Api.SendAsync("DELETE topics/kept.a")).Problem(400, "'kept.a' is protected");
        JsonNode review = (await Api.OkAsync("POST dry-run", $"{{'changes':[{Shorter}]}}"))["reviews"]![0]!;
        Assert.Contains("records older than 1s are deleted", $"{review["refusal"]}");
        (await Api.SendAsync("POST dry-run", "{'changes':[{'action':'delete','kind':'topic'}]}")).Problem(400, "name");

        await Api.OkAsync("DELETE protections/kept.?prefixed=true");
        await Api.OkAsync("DELETE topics/kept.a");
    }

    [Theory]
    [InlineData("'action':'delete','kind':'declared-queue','name':'q','host':'review'")]
    [InlineData("'action':'delete','kind':'binding',"
        + "'bindingDefinition':{'source':'amq.fanout','destination':'parked','virtualHost':'review'}")]
    [InlineData("'action':'create','kind':'policy',"
        + "'policyDefinition':{'name':'p','pattern':'^q','definition':{'message-ttl':5},'virtualHost':'review'}")]
    public async Task A_dry_run_takes_the_objects_of_a_virtual_host(string change)
    {
        await Api.OkAsync("POST vhosts", "{'name':'review'}");
        await Api.OkAsync("POST declared-queues", "{'name':'parked','virtualHost':'review'}");
        await Api.OkAsync(
            "POST declared-queues",
            "{'name':'q','virtualHost':'review','arguments':{'x-dead-letter-exchange':'amq.fanout'}}");
        await Api.OkAsync("POST bindings", "{'source':'amq.fanout','destination':'parked','virtualHost':'review'}");

        JsonNode review = (await Api.OkAsync("POST dry-run", $"{{'changes':[{{{change}}}]}}"))["reviews"]![0]!;

        Assert.NotEmpty(review["discards"]!.AsArray());
    }
}
