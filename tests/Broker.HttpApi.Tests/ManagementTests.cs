using System.Net;
using System.Net.Sockets;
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
    [InlineData("DELETE /api/vhosts/none", null, 404, "\"reason\":\"Not Found\"")]
    [InlineData("PUT /api/vhosts/bad", "{'tracing':true}", 501, "broker trace")]
    [InlineData("PUT /api/vhosts/bad", "{'default_queue_type':'stream'}", 400, "classic or quorum")]
    [InlineData("PUT /api/vhosts/bad", "{'tags':[1]}", 400, "array of strings")]
    [InlineData("POST /api/definitions", "{'vhosts':[{'name':'bad'},{'name':'b','tags':7}]}", 400, "tags")]
    [InlineData("GET /api/queues?lengths_age=60&lengths_incr=0", null, 400, "lengths_incr")]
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
    public async Task A_route_for_one_name_lists_only_its_bindings()
    {
        await Api.OkAsync("PUT /api/vhosts/one", "{}");
        foreach (string name in (string[])["a", "b"])
        {
            await Api.OkAsync($"PUT /api/exchanges/one/{name}", "{'type':'direct'}");
            await Api.OkAsync($"PUT /api/queues/one/{name}", "{'durable':true}");
        }

        foreach (string ends in (string[])["a/q/a", "a/q/b", "a/e/b", "b/q/b"])
            await Api.OkAsync($"POST /api/bindings/one/e/{ends}", $"{{'routing_key':'{ends.Replace("/", "")}'}}");

        Assert.Equal(["aqa", "aeb", "aqb"], await KeysAsync("exchanges/one/a/bindings/source"));
        Assert.Equal(["a", "b"], await KeysAsync("exchanges/one/amq.default/bindings/source"));
        Assert.Equal(["aeb"], await KeysAsync("exchanges/one/b/bindings/destination"));
        Assert.Equal(["aqb"], await KeysAsync("bindings/one/e/a/q/b"));
        Assert.Equal(["b"], await KeysAsync("bindings/one/e/amq.default/q/b"));
        Assert.Empty(await KeysAsync("bindings/one/e/missing/q/b"));
        Assert.Equal("", (string?)(await Api.OkAsync("GET /api/exchanges/one/amq.default"))["name"]);
        await Api.OkAsync("DELETE /api/bindings/one/e/a/e/b/aeb");
        Refused(await Api.SendAsync("GET /api/bindings/one/e/a/e/b/aeb"), 404, "Not Found");
        await Api.OkAsync("DELETE /api/vhosts/one");

        async Task<string[]> KeysAsync(string path) =>
            [.. Column(await Api.OkAsync($"GET /api/{path}"), "routing_key")];
    }

    [Fact]
    public async Task Responses_have_the_members_that_typed_clients_require()
    {
        JsonNode overview = await Api.OkAsync("GET /api/overview"), all = await Api.OkAsync("GET /api/definitions");

        Assert.Equal("", (string?)overview["erlang_version"]);
        Assert.DoesNotContain("<null>", Column(overview["exchange_types"], "description"));
        Assert.Equal(["node", "description", "path", "port"], KeysOf(overview["contexts"]![0]));
        Assert.Equal($"{overview["product_name"]} 4.2.0", $"{all["product_name"]} {all["product_version"]}");
        Assert.All(["users", "permissions", "topic_permissions"], key => Assert.Empty(all[key]!.AsArray()));
        Assert.Equal([$"{overview["cluster_name"]}"], Column(all["global_parameters"], "value"));
        Assert.DoesNotContain("users", KeysOf(await Api.OkAsync("GET /api/definitions/%2F")));
        Assert.Equal("running", (string?)(await Api.OkAsync("GET /api/vhosts"))[0]!["cluster_state"]!["broker@1"]);
        Assert.Equal("administrator", (string?)(await Api.OkAsync("GET /api/whoami"))["tags"]![0]);
        await Api.OkAsync("POST /api/definitions", all.ToJsonString());
    }

    [Fact]
    public async Task A_virtual_host_has_its_settings_until_it_is_deleted()
    {
        const string Put = "PUT /api/vhosts/set";
        const string Body = "{'description':'EU','tags':'a, b','default_queue_type':'quorum'}";

        Assert.Equal(201, (await Api.SendAsync(Put, Body)).Status);
        Assert.Equal("quorum|EU|a+b", await SettingsAsync("set"));
        await Api.OkAsync("PUT /api/queues/set/jobs", "{'durable':true}");
        Assert.Equal("quorum", (string?)(await Api.OkAsync("GET /api/queues/set/jobs"))["type"]);
        await Api.OkAsync("POST vhosts", "{'name':'set','defaultQueueType':'classic'}");
        Assert.Equal("classic|EU|a+b", await SettingsAsync("set"));
        Assert.Equal(204, (await Api.SendAsync(Put, Body)).Status);
        Assert.Equal(204, (await Api.SendAsync(Put, "{'tags':['c'],'default_queue_type':'undefined'}")).Status);
        Assert.Equal("quorum||c", await SettingsAsync("set"));

        Refused(await Api.SendAsync(Put, $"{{'description':'{new string('é', 2049)}'}}"), 400, "4096 bytes");
        Refused(await Api.SendAsync(Put, $"{{'tags':'{new string('t', 256)}'}}"), 400, "255 bytes");
        Refused(await Api.SendAsync(Put, $"{{'tags':'{string.Join(',', Enumerable.Range(0, 65))}'}}"), 400, "64 tags");
        await Api.OkAsync("DELETE /api/vhosts/set");
        await Api.OkAsync("POST vhosts", "{'name':'set'}");
        Assert.Equal("classic||", await SettingsAsync("set"));
    }

    [Fact]
    public async Task An_import_sets_the_default_type_of_an_existing_virtual_host_or_fails()
    {
        const string File = "{'vhosts':[{'name':'old','metadata':{'default_queue_type':'quorum','tags':['t']}}],"
            + "'queues':[{'name':'jobs','vhost':'old'}]}";
        await Api.OkAsync("PUT /api/vhosts/old");
        await Api.OkAsync("PUT users/importer", "{'password':'p'}");
        ApiClient importer = cluster.Api.As("importer", "p");
        await importer.OkAsync("POST /api/definitions", "{'vhosts':[{'name':'/','description':'Default'}]}");
        Refused(await importer.SendAsync("POST /api/definitions", File.Replace("old", "/")), 401, "not_authorised");

        await Api.OkAsync("POST /api/definitions", File);

        Assert.Equal("quorum||t", await SettingsAsync("old"));
        Assert.Equal("quorum", (string?)(await Api.OkAsync("GET /api/queues/old/jobs"))["type"]);
        Assert.Contains("quorum", Column((await Api.OkAsync("GET /api/definitions"))["vhosts"], "default_queue_type"));
    }

    [Fact]
    public async Task Dead_letters_that_wait_for_their_destination_are_counted()
    {
        await Api.OkAsync("PUT /api/vhosts/held");
        await Api.OkAsync(
            "PUT /api/queues/held/full",
            "{'durable':true,'arguments':{'x-max-length':1,'x-overflow':'reject-publish'}}");
        await Api.OkAsync(
            "PUT /api/queues/held/jobs",
            "{'durable':true,'arguments':{'x-queue-type':'quorum','x-message-ttl':1,'x-overflow':'reject-publish',"
            + "'x-dead-letter-strategy':'at-least-once','x-dead-letter-exchange':'',"
            + "'x-dead-letter-routing-key':'full'}}");
        await Api.ProduceAsync("held.full", "{'value':0}");
        await Api.ProduceAsync("held.jobs", "{'value':1}", "{'value':2}");

        JsonNode queue = (await Api.UntilAsync(
            "GET /api/queues/held/jobs?lengths_age=600&lengths_incr=1", at => (int?)at.Json["messages_dlx"] == 2)).Json;

        Assert.Equal("2 0 0", $"{queue["messages"]} {queue["messages_ready"]} {queue["messages_unacknowledged"]}");
        Assert.Equal("2", Column(queue["messages_details"]!["samples"], "sample")[0]);
        Assert.Equal(3, (int)(await Api.OkAsync("GET /api/vhosts/held"))["messages"]!);
        Refused(await Api.SendAsync("DELETE /api/queues/held/jobs?if-empty=true"), 400, "");
        await Api.OkAsync("DELETE /api/vhosts/held");
    }

    [Fact]
    public async Task An_exchange_with_a_binding_is_in_use()
    {
        await Api.OkAsync("PUT /api/exchanges/%2F/used", "{'durable':true}");
        await Api.OkAsync("POST /api/bindings/%2F/e/used/e/amq.fanout");

        Refused(
            await Api.SendAsync("DELETE /api/exchanges/%2F/used?if-unused=true"), 400,
            "\"exchange 'used' in vhost '/' in use\"");
    }

    [Fact]
    public async Task Statistics_are_measured_or_absent()
    {
        const string Queue = "GET /api/queues/counted/jobs";
        await Api.OkAsync("PUT /api/vhosts/counted");
        await Api.OkAsync("PUT /api/queues/counted/jobs", "{'durable':true}");
        Reply empty = await Api.UntilAsync($"{Queue}?lengths_age=600&lengths_incr=1", at => at.Text.Contains("sample"));
        Assert.Equal(["avg", "samples"], KeysOf(empty.Json["messages_details"]));

        await Api.ProduceAsync("counted.jobs", "{'value':1}", "{'value':2}", "{'value':3}");

        JsonNode queue = (await Api.UntilAsync(
            $"{Queue}?lengths_age=600&lengths_incr=1", at => at.Json["messages_details"]?["rate"] is not null)).Json;
        JsonNode details = queue["messages_details"]!, samples = details["samples"]!;
        Assert.Equal(["3", "0"], Column(samples, "sample"));
        long elapsedMs = (long)samples[0]!["timestamp"]! - (long)samples[1]!["timestamp"]!;
        Assert.Equal((Math.Round(3000.0 / elapsedMs, 1), 1.5), ((double)details["rate"]!, (double)details["avg"]!));
        Assert.Equal(["3", "0"], Column(queue["messages_ready_details"]!["samples"], "sample"));
        Assert.Equal(["0", "0"], Column(queue["messages_unacknowledged_details"]!["samples"], "sample"));
        Assert.Equal(3, (int)(await Api.OkAsync("GET /api/vhosts/counted"))["messages"]!);

        await Api.UntilAsync(Queue, at => (int?)at.Json["message_stats"]?["publish"] == 3);
        string[] totalsOnly = KeysOf(await Api.OkAsync($"{Queue}?disable_stats=true&enable_queue_totals=true"));
        Assert.Equal(
            ["messages", "messages_ready", "messages_unacknowledged"],
            totalsOnly.Where(key => key.StartsWith("message", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task The_overview_counts_AMQP_connections()
    {
        using TcpClient client = new();
        await client.ConnectAsync(
            IPAddress.Loopback, cluster.Cluster[1].AmqpUrl.Port, TestContext.Current.CancellationToken);

        await Api.UntilAsync("GET /api/overview", at => (int?)at.Json["object_totals"]!["connections"] == 1);
        client.Close();
        await Api.UntilAsync("GET /api/overview", at => (int?)at.Json["object_totals"]!["connections"] == 0);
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
    public async Task Definitions_keep_the_policy_that_a_queue_was_declared_with()
    {
        await Api.OkAsync("PUT /api/vhosts/own");
        await Api.OkAsync("PUT /api/vhosts/own-copy");
        await Api.OkAsync("POST declared-queues", "{'name':'q','virtualHost':'own','policy':{'x-max-length':5}}");
        await Api.OkAsync("PUT /api/policies/own/ttl", "{'pattern':'q','definition':{'message-ttl':90000}}");

        string exported = (await Api.SendAsync("GET /api/definitions/own")).Text;
        await Api.OkAsync("POST /api/definitions/own", exported);
        await Api.OkAsync("POST /api/definitions/own-copy", exported);

        JsonNode copy = (await Api.OkAsync("GET /api/definitions/own-copy"))["queues"]![0]!;
        Assert.Equal("""{"x-max-length":5}""", copy["queue_policy"]?.ToJsonString());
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
        Assert.Equal("management", (string?)(await nobody.OkAsync("GET /api/whoami"))["tags"]![0]);
        Assert.DoesNotContain("connections", KeysOf((await nobody.OkAsync("GET /api/overview"))["object_totals"]));
        foreach (string list in (string[])["queues", "policies", "bindings", "definitions"])
        {
            Assert.Contains("secret", (await Api.SendAsync($"GET /api/{list}")).Text);
            Assert.DoesNotContain("secret", (await nobody.SendAsync($"GET /api/{list}")).Text);
        }

        Assert.Contains("partial_export", KeysOf(await nobody.OkAsync("GET /api/definitions")));
        Assert.DoesNotContain("partial_export", KeysOf(await Api.OkAsync("GET /api/definitions")));
        foreach (string path in (string[])["queues/%2F/secret", "queues/%2F/secret/contents", "policies/%2F/secret"])
            Refused(await nobody.SendAsync($"DELETE /api/{path}"), 401, "not_authorised");
    }

    [Theory]
    [InlineData("reader", "read", "topic", "", 401)]
    [InlineData("member", "read", "group", "", 401)]
    [InlineData("writer", "write", "topic", "exchange:", 401)]
    [InlineData("keeper", "alter", "topic", "", 201)]
    public async Task The_owner_of_a_virtual_host_cannot_pass_a_denial_with_a_policy(
        string name, string operation, string type, string kind, int status)
    {
        const string Policy = "{'pattern':'secret','definition':{'message-ttl':1,'alternate-exchange':'amq.fanout'}}";
        await Api.OkAsync($"PUT /api/vhosts/{name}");
        await Api.OkAsync($"PUT users/{name}", "{'password':'p'}");
        foreach (string each in (string[])[name, $"exchange:{name}"])
            await AddAsync("all", "topic", $"'resourceName':'{each}.','patternType':'prefixed'");
        ApiClient owner = cluster.Api.As(name, "p");
        await Api.OkAsync($"PUT /api/queues/{name}/secret", "{'durable':true}");
        await Api.OkAsync($"PUT /api/exchanges/{name}/secret", "{'type':'direct'}");
        await owner.OkAsync($"PUT /api/policies/{name}/before", Policy);

        await AddAsync(operation, type, $"'resourceName':'{kind}{name}.secret','permission':'deny'");

        Assert.Equal(status, (await owner.SendAsync($"PUT /api/policies/{name}/after", Policy)).Status);
        await owner.OkAsync($"PUT /api/policies/{name}/other", Policy.Replace("secret", "open"));

        Task AddAsync(string allowed, string resourceType, string rest) => Api.OkAsync(
            "POST acls",
            $"{{'acls':[{{'principal':'User:{name}','operation':'{allowed}',"
            + $"'resourceType':'{resourceType}',{rest}}}]}}");
    }

    private static void Refused(Reply reply, int status, string cause)
    {
        Assert.True(reply.Status == status && reply.Text.Contains(cause), $"{reply.Status}: {reply.Text}");
        Assert.Equal(["error", "reason"], KeysOf(JsonNode.Parse(reply.Text)));
    }

    private static string[] KeysOf(JsonNode? json) => [.. json!.AsObject().Select(each => each.Key)];

    private async Task<string> SettingsAsync(string name)
    {
        JsonNode host = await Api.OkAsync($"GET /api/vhosts/{name}");
        Assert.Equal(TextOf(host), TextOf(host["metadata"]!));
        return TextOf(host);

        static string TextOf(JsonNode json) =>
            $"{json["default_queue_type"]}|{json["description"]}|{string.Join('+', json["tags"]!.AsArray())}";
    }

    public sealed class Managed : SecureApiCluster
    {
        public Managed() => Options = new()
        {
            Brokers = 1,
            Settings =
            {
                ["http.api.rabbitmq.enable"] = "true",
                ["amqp.bind"] = "127.0.0.1:0",
                ["amqp.security.protocol"] = "SASL_PLAINTEXT",
            },
        };
    }
}
