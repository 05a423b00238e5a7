using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Broker.Client.SchemaRegistry;
using Broker.Model.Quotas;

namespace Broker.HttpApi.Tests;

[Trait("Tier", "Default")]
public sealed class SecurityTests(SecureApiCluster cluster) : IClassFixture<SecureApiCluster>
{
    /// <summary>A valid body for each operation that takes one.</summary>
    private static readonly Dictionary<string, string> Bodies = new()
    {
        ["restoreTopic"] = "{'topic':'walk'}",
        ["createTopic"] = "{'name':'another'}",
        ["addPartitions"] = "{'partitions':9}",
        ["produce"] = "{'records':[{'value':1}]}",
        ["alterTopicConfigs"] = "{'configs':{'retention.ms':1}}",
        ["alterGroupConfigs"] = "{'configs':{'consumer.session.timeout.ms':50000}}",
        ["alterBrokerConfigs"] = "{'configs':{'log.retention.ms':1}}",
        ["resetGroupOffsets"] = "{'topic':'walk','to':'latest'}",
        ["resetQueueOffsets"] = "{'topic':'walk','to':'latest'}",
        ["startReassignment"] = "{'replicas':[1]}",
        ["setUser"] = "{'password':'p'}",
        ["registerVersion"] = "{'schema':'true','type':'JSON'}",
        ["createAcls"] = $"{{'acls':[{Acl("viewer", "All Topic *")}]}}",
        ["createQueue"] = "{'name':'new'}",
        ["receive"] = "{'topic':'walk'}",
        ["acknowledge"] = "{'receipts':['x']}",
        ["redrive"] = "{}",
        ["configureQueue"] = "{'maxLength':1}",
        ["purgeJobs"] = "{}",
        ["releaseJobs"] = "{}",
        ["changeBalancer"] = "{'paused':true}",
        ["purge"] = "{}",
        ["createVirtualHost"] = "{'name':'new'}",
        ["createExchange"] = "{'name':'new','type':'direct'}",
        ["declareQueue"] = "{'name':'new'}",
        ["publishMessage"] = "{'exchange':'amq.fanout'}",
        ["setReplicationFactor"] = "{'replicationFactor':2}",
        ["bind"] = "{'source':'amq.direct','destination':'walk'}",
        ["unbind"] = "{'source':'amq.direct','destination':'walk'}",
        ["setPolicy"] = "{'name':'p','pattern':'','definition':{'max-length':1}}",
        ["setTeam"] = "{}",
        ["reviewChanges"] = "{'changes':[{'action':'delete','kind':'topic','name':'walk'}]}",
        ["alterQuotas"] = "{'user':'u','limits':{'producer_byte_rate':1}}",
    };

    private static readonly string[] ToEachLeader =
        [.. Enumerable.Range(0, 3).Select(index => $"{{'value':1,'partition':{index}}}")];

    [Fact]
    public async Task No_route_is_open_without_valid_credentials()
    {
        ApiClient[] strangers =
        [
            cluster.Api, cluster.Api.As("admin", "wrong"), cluster.Api.With("Authorization", "Basic !"),
            cluster.Api.With("Authorization", "Bearer x"), cluster.WithToken("ops", expiry: 1),
        ];

        (string, string?)[] unlisted = [("GET openapi.json", null), ("GET /API/v1/topics", null)];
        foreach ((string line, string? body) in (await RoutesAsync()).Concat(unlisted))
        {
            foreach (ApiClient stranger in strangers)
                (await stranger.SendAsync(line, body)).Problem(401);
        }

        Reply scripted = await cluster.Api.With("X-Requested-With", "fetch").SendAsync("GET session");
        Assert.Equal("Bearer", Assert.Single(scripted.Headers.WwwAuthenticate).Scheme);
        Assert.Equal(200, (await cluster.Api.SendAsync("GET /health/live")).Status);
        Assert.Contains(cluster.Log.Lines, line => line.Contains("failed user=\"admin\"") && line.Contains("\"http\""));
    }

    [Fact]
    public async Task A_read_only_user_changes_nothing()
    {
        await cluster.Admin.CreateAsync("walk", 3);
        await cluster.Admin.ProduceAsync("walk", ToEachLeader);
        int schemaId = await RegisterAsync("walk", "\"int\"");
        await cluster.Sdk.Groups.ResetAsync("walk", [new(new("walk", 0), null, new(0))], Token);
        ApiClient viewer = await UserAsync(
            "viewer", "Read Topic *", "DescribeConfigs Topic *", "Describe Group *", "DescribeConfigs Group *",
            "Describe Cluster kafka-cluster", "DescribeConfigs Cluster kafka-cluster", "Read Topic subject:walk");

        foreach ((string line, string? body) in await RoutesAsync())
        {
            if (line == "POST /api/v1/dry-run")
            {
                await viewer.OkAsync(line, body);
                continue;
            }

            if (!line.StartsWith("GET", StringComparison.Ordinal))
            {
                (await viewer.SendAsync(line, body)).Problem(403, "AUTHORIZATION_FAILED");
                continue;
            }

            // "walk" is a consumer group, so there is no such queue.
            using HttpResponseMessage response = await viewer.OpenAsync(
                line.Replace("schemas/2", $"schemas/{schemaId}").Replace("can-stop", "can-stop?brokers=1")
                    .Replace("v1/trace", "v1/trace?value=1"));
            bool isOfQueue = line is "GET /api/v1/queues/walk" or "GET /api/v1/queues/walk/jobs";
            Assert.Equal((line, isOfQueue ? 404 : 200), (line, (int)response.StatusCode));
        }

        Assert.Equal(3, (await viewer.ReadAllAsync("walk")).Count);
        Assert.Contains(
            cluster.Log.Lines, line => line.Contains("denied principal=\"User:viewer\" address=\"127.0.0.1"));
        Assert.DoesNotContain(cluster.Log.Lines, line => line.Contains("changed principal=\"User:viewer\""));
    }

    [Fact]
    public async Task An_added_route_uses_the_SDK_as_its_caller()
    {
        await cluster.Admin.CreateAsync("custom");
        await cluster.Admin.ProduceAsync("custom", "{'value':1}");
        ApiClient reader = await UserAsync("custom", "Read Topic custom");

        (await reader.SendAsync("DELETE custom/custom")).Problem(403, "TOPIC_AUTHORIZATION_FAILED");
        Assert.Equal("1", (await cluster.Admin.SendAsync("DELETE custom/custom")).Text);
    }

    [Fact]
    public async Task Records_are_decoded_and_encoded_only_with_schemas_that_the_caller_may_read()
    {
        const string Read = "GET topics/guarded/records?encoding=schema";
        const string Record = "{'value':1.5,'valueEncoding':'schema'}";
        await cluster.Admin.CreateAsync("guarded");
        await RegisterAsync("guarded-value", "\"double\"");
        await cluster.Admin.ProduceAsync("guarded", Record);
        ApiClient user = await UserAsync("decoder", "Read Topic guarded", "Write Topic guarded");

        JsonNode denied = (await user.OkAsync(Read))["records"]![0]!;
        Assert.Equal("base64", $"{denied["valueEncoding"]}");
        Assert.Contains("is not available", $"{denied["valueError"]}");
        (await user.SendAsync("POST topics/guarded/records", $"{{'records':[{Record}]}}"))
            .Problem(403, "SUBJECT_AUTHORIZATION_FAILED");

        await GrantAsync("decoder", "Read Topic subject:guarded-value");
        Assert.Equal(["1.5"], Column((await user.OkAsync(Read))["records"], "value"));
    }

    [Fact]
    public async Task A_user_without_ACLs_sees_no_topic_or_group()
    {
        await cluster.Admin.CreateAsync("secret");
        await RegisterAsync("secret", """{"type":"enum","name":"secret","symbols":["A"]}""");
        await cluster.Sdk.Groups.ResetAsync("secret", [new(new("secret", 0), null, new(0))], Token);
        ApiClient nobody = await UserAsync("nobody", "Read Topic unrelated");

        foreach ((string line, string? body) in await RoutesAsync())
        {
            Reply reply = await nobody.SendAsync(line.Replace("walk", "secret"), body);
            Assert.True(reply.Status == 403 || !(line.Contains("walk") || reply.Text.Contains("secret")), line);
        }
    }

    [Fact]
    public async Task A_user_of_one_prefix_sees_only_its_own_usage_and_consumers()
    {
        await cluster.Admin.CreateAsync("team.orders");
        await cluster.Admin.CreateAsync("payroll");
        foreach (string group in (string[])["team.app", "auditors"])
            await cluster.Sdk.Groups.ResetAsync(group, [new(new("team.orders", 0), null, new(0))], Token);
        ApiClient user = await UserAsync("member", "Read Topic team.orders", "Read Group team.app");
        await cluster.Admin.UntilAsync("GET topics/team.orders/consumers", reply => (int)reply.Json["total"]! == 2);

        JsonNode topic = Assert.Single((await user.OkAsync("GET topics?sort=consumers"))["items"]!.AsArray())!;
        Assert.Equal(("team.orders", 1), ($"{topic["name"]}", (int)topic["usage"]!["consumers"]!));
        Assert.Equal(["team.app"], Column((await user.OkAsync("GET topics/team.orders/consumers"))["items"], "group"));
        foreach (string route in (string[])["groups/auditors/history", "brokers/1/connections", "quotas"])
            (await user.SendAsync($"GET {route}")).Problem(403);
        (await user.SendAsync(
            "POST queues/team.app/redrive", "{'deadLetterTopic':'payroll','partition':0,'offset':0}")).Problem(403);
    }

    [Fact]
    public async Task Tokens_and_certificates_keep_their_principal_on_other_brokers()
    {
        await cluster.WithToken("ops").CreateAsync("roles", 3);
        await cluster.WithToken("ops").ProduceAsync("roles", ToEachLeader);
        await cluster.WithToken("ops").OkAsync("GET brokers/2/configs");
        (await cluster.WithToken("guest").SendAsync("GET brokers/2/configs")).Problem(403);
        Assert.Contains(cluster.Log.Lines, line => line.Contains("changed principal=\"User:svc\" address=\"127.0.0.1"));

        ApiClient carol = await cluster.ConnectAsync(
            1, cluster.Cluster.Security!.Authority.IssueClient("carol", TimeSpan.FromDays(1)));
        string principal = $"{(await carol.OkAsync("GET session"))["principal"]}";
        Assert.Contains("carol", principal);
        await GrantAsync(principal["User:".Length..], "Read Topic roles");
        Assert.Equal(3, (await carol.ReadAllAsync("roles")).Count);
    }

    [Theory]
    [InlineData("tail-1", "DELETE users/tail-1", "UNAUTHENTICATED")]
    [InlineData("tail-2", "DELETE acls?principal=User:tail-2", "TOPIC_AUTHORIZATION_FAILED")]
    public async Task A_tail_ends_when_access_is_revoked(string name, string revocation, string code)
    {
        await cluster.Admin.CreateAsync(name);
        ApiClient user = await UserAsync(name, $"Read Topic {name}");
        using HttpResponseMessage tail = await user.OpenAsync($"GET topics/{name}/tail");

        await cluster.Admin.OkAsync(revocation);
        await cluster.Admin.ProduceAsync(name, "{'value':'too late'}");

        string events = await tail.Content.ReadAsStringAsync(Token);
        Assert.Contains(code, events);
        Assert.DoesNotContain("too late", events);
    }

    [Fact]
    public async Task A_caller_over_its_quota_is_refused_with_a_retry_time()
    {
        await cluster.Admin.CreateAsync("quota");
        Dictionary<string, double?> rates =
            new() { [ClientQuota.ProducerByteRate] = 1, [ClientQuota.ConsumerByteRate] = 1 };
        await cluster.Sdk.Quotas.AlterAsync(new QuotaEntity("slow"), rates, Token);
        ApiClient slow = await UserAsync("slow", "Read Topic quota", "Write Topic quota");

        await slow.ProduceAsync("quota", $"{{'value':'{new string('x', 1000)}'}}");
        Reply refused = await slow.SendAsync("POST topics/quota/records", Bodies["produce"]);

        refused.Problem(429, ClientQuota.ProducerByteRate);
        Assert.NotNull(refused.Headers.RetryAfter);
        Assert.Single(await slow.ReadAllAsync("quota"));
        (await slow.SendAsync("GET topics/quota/records")).Problem(429, ClientQuota.ConsumerByteRate);
    }

    private static string Acl(string user, string rule) => Regex.Replace(
        rule, "(.+) (.+) (.+)",
        $"{{'principal':'User:{user}','operation':'$1','resourceType':'$2','resourceName':'$3'}}");

    private async Task<int> RegisterAsync(string subject, string schema)
    {
        using SchemaRegistryClient registry = new(new SchemaRegistryOptions
        {
            Urls = [cluster.Cluster[1].SchemaRegistryUrl],
            Sasl = cluster.Cluster.Security!.Admin,
            Tls = new() { CaFile = cluster.Cluster.Security.Authority.CertificateFile },
        });
        return await registry.RegisterAsync(subject, new(SchemaType.Avro, schema), token: Token);
    }

    private async Task<ApiClient> UserAsync(string name, params string[] rules)
    {
        await cluster.Admin.OkAsync($"PUT users/{name}", "{'password':'pä:ss'}");
        await GrantAsync(name, rules);
        return cluster.Api.As(name, "pä:ss");
    }

    private async Task GrantAsync(string user, params string[] rules)
    {
        await cluster.Admin.OkAsync("POST acls", $"{{'acls':[{string.Join(',', rules.Select(r => Acl(user, r)))}]}}");
        foreach (var broker in cluster.Cluster.Brokers)
            Assert.True(await broker.Node.Cluster!.BarrierAsync(TimeSpan.FromMinutes(1), Token));
    }

    /// <summary>From the OpenAPI document, so that a new route is covered at once.</summary>
    private async Task<(string Line, string? Body)[]> RoutesAsync()
    {
        JsonObject paths = (await cluster.Admin.OkAsync("GET openapi.json"))["paths"]!.AsObject();
        Assert.True(paths.Count >= 20);
        return
        [
            .. from path in paths
               from operation in path.Value!.AsObject()
               let template = path.Key.Replace("runbooks/{name}", "runbooks/disk_full")
               let url = Regex.Replace(
                   Regex.Replace(template, "{(id|partition)}", "2").Replace("{version}", "latest"), "{.+?}", "walk")
               let body = operation.Value!["requestBody"] is null ? null : Bodies[$"{operation.Value["operationId"]}"]
               select ($"{operation.Key.ToUpperInvariant()} {url}", body),
        ];
    }
}
