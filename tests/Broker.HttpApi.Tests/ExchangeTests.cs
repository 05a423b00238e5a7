using System.Text.Json.Nodes;

namespace Broker.HttpApi.Tests;

[Collection(nameof(SharedCluster))]
public sealed class ExchangeTests(ApiCluster cluster)
{
    private ApiClient Api => cluster.Api;

    [Fact]
    public async Task Bindings_that_differ_only_in_arguments_are_paged_and_deleted_as_listed()
    {
        const string Exchange = "{'name':'a/b','type':'headers','virtualHost':'/v'}";
        const string Ends = "'source':'a/b','destination':'amq.topic','destinationType':'exchange','virtualHost':'/v'";
        (await Api.SendAsync("POST exchanges", Exchange)).Problem(404, "/v");
        await Api.OkAsync("POST vhosts", "{'name':'/v'}");
        Assert.True((bool)(await Api.OkAsync("POST exchanges", Exchange))["created"]!);
        Assert.False((bool)(await Api.OkAsync("POST exchanges", Exchange))["created"]!);
        (await Api.SendAsync("POST exchanges", Exchange.Replace("headers", "topic"))).Problem(400, "inequivalent");
        foreach (string value in (string[])["1", "'1'"])
            await Api.OkAsync("POST bindings", $"{{{Ends},'arguments':{{'n':{value}}}}}");
        Assert.Equal(["a/b"], Column((await Api.OkAsync("GET exchanges?virtualHost=/v"))["items"], "name"));
        (await Api.SendAsync("DELETE exchanges/a%2Fb?virtualHost=/v")).Problem(400, "force");

        JsonNode first = await Api.OkAsync("GET bindings?virtualHost=/v&limit=1");
        string after = Uri.EscapeDataString($"{first["next"]}");
        foreach (JsonNode page in (JsonNode[])[first, await Api.OkAsync($"GET bindings?virtualHost=/v&after={after}")])
            await Api.OkAsync("POST bindings/delete", $"{Assert.Single(page["items"]!.AsArray())}");

        (await Api.SendAsync("POST bindings/delete", $"{{{Ends}}}")).Problem(404);
        await Api.OkAsync("DELETE exchanges/a%2Fb?virtualHost=/v");
        await Api.OkAsync("DELETE vhosts/%2Fv");
    }
}
