using System.Text.Json.Nodes;

namespace Broker.HttpApi.Tests;

/// <summary>What the comparison with RabbitMQ cannot check: careless input, and this broker's own rules.</summary>
[Trait("Tier", "Default")]
public sealed class ManagementTests(ManagementTests.Managed cluster) : IClassFixture<ManagementTests.Managed>
{
    private const string Delayed = "{'type':'x-delayed-message','arguments':{'x-delayed-type':'fanout'}}";

    private ApiClient Api => cluster.Admin;

    [Theory]
    [InlineData("GET /api/nodes", null, 501, "not_supported")]
    [InlineData("GET /api/queues/none", null, 404, "Not Found")]
    [InlineData("GET /api/queues?page=0", null, 400, "Pages start at 1")]
    [InlineData("GET /api/queues?page=2147483647&page_size=500", null, 400, "page_out_of_range")]
    [InlineData("GET /api/queues?page=1&use_regex=true&name=(", null, 400, "name filter")]
    [InlineData("PUT /api/queues/%2F/bad", "[1]", 400, "JSON object")]
    [InlineData("PUT /api/queues/%2F/bad", "{'durable':", 400, "bad_request")]
    [InlineData("PUT /api/queues/%2F/bad", "{'durable':7}", 400, "true or false")]
    [InlineData("PUT /api/exchanges/%2F/bad", "{'type':'\\ud800'}", 400, "escape")]
    [InlineData("PUT /api/policies/%2F/bad", "{'definition':{'max-length':1}}", 400, "pattern")]
    [InlineData("PUT /api/policies/%2F/bad", "{'pattern':'','definition':{'max-lenght':1}}", 400, "max-lenght")]
    [InlineData("POST /api/definitions", "{'queues':{}}", 400, "an array")]
    public async Task A_mistake_gets_its_cause_and_changes_nothing(string line, string? body, int status, string cause)
    {
        Refused(await Api.SendAsync(line, body), status, cause);
        Assert.DoesNotContain("\"bad\"", (await Api.SendAsync("GET /api/definitions")).Text);
    }

    [Fact]
    public async Task A_protected_queue_keeps_its_virtual_host_and_its_messages()
    {
        const string Shorter = "{'pattern':'kept','definition':{'message-ttl':1}}";
        await Api.OkAsync("PUT /api/vhosts/safe");
        foreach (string queue in (string[])["first", "kept"])
            await Api.OkAsync($"PUT /api/queues/safe/{queue}", "{'durable':true}");
        await Api.OkAsync("PUT protections/safe.kept");

        Refused(await Api.SendAsync("DELETE /api/vhosts/safe"), 400, "protected");
        Refused(await Api.SendAsync("DELETE /api/queues/safe/kept"), 400, "protected");
        Refused(await Api.SendAsync("DELETE /api/queues/safe/kept/contents"), 400, "protected");
        Refused(await Api.SendAsync("PUT /api/policies/safe/short", Shorter), 400, "protected");
        Assert.Equal(["first", "kept"], Column(await Api.OkAsync("GET /api/queues/safe"), "name"));

        await Api.OkAsync("DELETE protections/safe.kept");
        await Api.OkAsync("PUT /api/policies/safe/short", Shorter);
        await Api.OkAsync("DELETE /api/vhosts/safe");
        Assert.DoesNotContain("safe", (await Api.SendAsync("GET /api/definitions")).Text);
    }

    [Fact]
    public async Task The_queue_of_a_delayed_exchange_does_not_exist_for_RabbitMQ_tools()
    {
        const string Queue = "/api/queues/hidden/amq.delayed.later";
        await Api.OkAsync("PUT /api/vhosts/hidden");
        int before = (int)(await Api.OkAsync("GET /api/overview"))["object_totals"]!["queues"]!;
        await Api.OkAsync("PUT /api/exchanges/hidden/later", Delayed);

        foreach (string list in (string[])["queues", "queues/hidden", "bindings", "definitions"])
            Assert.DoesNotContain("amq.delayed", (await Api.SendAsync($"GET /api/{list}")).Text);
        Assert.Equal(before, (int)(await Api.OkAsync("GET /api/overview"))["object_totals"]!["queues"]!);
        string[] calls =
        [
            $"GET {Queue}", $"DELETE {Queue}/contents", $"DELETE {Queue}?if-unused=true", $"DELETE {Queue}",
            "POST /api/bindings/hidden/e/amq.fanout/q/amq.delayed.later",
        ];
        foreach (string line in calls)
            Assert.Equal((line, 404), (line, (await Api.SendAsync(line)).Status));

        Assert.Contains("amq.delayed.later", (await Api.SendAsync("GET declared-queues?virtualHost=hidden")).Text);
        await Api.OkAsync("DELETE /api/vhosts/hidden");
    }

    [Theory]
    [InlineData("whole", "whole.later.delayed")]
    [InlineData("intact", "intact-target")]
    public async Task Nothing_is_deleted_while_a_protection_covers_delayed_messages(string host, string topic)
    {
        await Api.OkAsync($"PUT /api/vhosts/{host}");
        await Api.OkAsync($"PUT /api/queues/{host}/a", "{'durable':true}");
        await Api.OkAsync($"PUT /api/exchanges/{host}/later", Delayed);
        await Api.CreateAsync($"{host}-target");
        await Api.OkAsync(
            "POST bindings",
            $"{{'source':'later','destination':'{host}-target','destinationType':'topic','virtualHost':'{host}'}}");
        await Api.OkAsync($"PUT protections/{topic}");

        Refused(await Api.SendAsync($"DELETE /api/exchanges/{host}/later"), 400, "protected");
        Refused(await Api.SendAsync($"DELETE /api/vhosts/{host}"), 400, "protected");

        await Api.OkAsync($"GET /api/exchanges/{host}/later");
        Assert.Equal(2, (await Api.OkAsync($"GET declared-queues?virtualHost={host}"))["items"]!.AsArray().Count);
    }

    [Fact]
    public async Task A_stranger_is_refused_and_a_user_without_ACLs_sees_nothing()
    {
        await Api.OkAsync("PUT /api/queues/%2F/secret", "{'durable':true}");
        await Api.OkAsync("PUT /api/policies/%2F/secret", "{'pattern':'secret','definition':{'max-length':9}}");
        await Api.OkAsync("PUT users/nobody", "{'password':'p'}");
        ApiClient nobody = cluster.Api.As("nobody", "p");

        Refused(await cluster.Api.As("guest", "guest").SendAsync("GET /api/overview"), 401, "not_authorized");
        foreach (string list in (string[])["queues", "policies", "bindings", "definitions"])
        {
            Assert.Contains("secret", (await Api.SendAsync($"GET /api/{list}")).Text);
            Assert.DoesNotContain("secret", (await nobody.SendAsync($"GET /api/{list}")).Text);
        }

        foreach (string path in (string[])["queues/%2F/secret", "queues/%2F/secret/contents", "policies/%2F/secret"])
            Refused(await nobody.SendAsync($"DELETE /api/{path}"), 401, "not_authorised");
    }

    private static void Refused(Reply reply, int status, string cause)
    {
        Assert.True(reply.Status == status && reply.Text.Contains(cause), $"{reply.Status}: {reply.Text}");
        Assert.Equal(["error", "reason"], JsonNode.Parse(reply.Text)!.AsObject().Select(each => each.Key));
    }

    public sealed class Managed : SecureApiCluster
    {
        public Managed() => Options = new() { Brokers = 1, Settings = { ["http.api.rabbitmq.enable"] = "true" } };
    }
}
