using System.Text.Json.Nodes;
using Broker.Client;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Testing;
using static Broker.Model.Acls.AclOperation;
using static Broker.Model.Acls.AclResourceType;

namespace Broker.HttpApi.Tests;

/// <summary>Metrics, protections and internal topics show a name only to callers that may describe it.</summary>
public sealed class HiddenNameTests : IAsyncLifetime
{
    private readonly string _passwordFile = Path.GetTempFileName();
    private readonly SecureApiCluster _cluster;

    public HiddenNameTests() => _cluster = new()
    {
        Options = new TestClusterOptions
        {
            Settings = { ["offsets.topic.num.partitions"] = "1", ["metrics.password.file"] = _passwordFile },
        },
    };

    private static CancellationToken Token => ApiClient.Token;

    private ApiClient Alice => _cluster.Api.As("alice", "secret");

    public async ValueTask InitializeAsync()
    {
        await File.WriteAllTextAsync(_passwordFile, "scrape\n", Token);
        await _cluster.InitializeAsync();
        await _cluster.Sdk.Users.SetPasswordAsync("alice", "secret", token: Token);
    }

    public async ValueTask DisposeAsync()
    {
        await _cluster.DisposeAsync();
        File.Delete(_passwordFile);
    }

    [Fact]
    public async Task Metrics_name_what_the_login_allows_also_without_the_metadata_quorum()
    {
        await _cluster.Admin.CreateAsync("merger");
        await _cluster.Admin.CreateAsync("lunch");
        await _cluster.Admin.OkAsync("PUT teams/layoffs.", "{'maxPartitions':5}");
        await AllowAsync(Describe, Topic, "lunch");
        ApiClient scraper = _cluster.Api.As("metrics", "scrape");
        string[] names = ["merger", "lunch"];
        await scraper.UntilAsync("GET /metrics", reply => names.All(reply.Text.Contains));
        await VerifyAsync();

        (await scraper.SendAsync("GET topics")).Problem(401);
        Assert.Equal(401, (await _cluster.Api.As("metrics", "wrong").SendAsync("GET /metrics")).Status);
        await Assert.ThrowsAsync<RequestException>(() => BrokerClient.ConnectAsync(
            _cluster.Cluster.ClientOptions with { Sasl = new() { Username = "metrics", Password = "scrape" } }, Token));

        await _cluster.Cluster[2].KillAsync();
        await _cluster.Cluster[3].KillAsync();
        await _cluster.Api.UntilAsync("GET /health/quorum", reply => reply.Status == 503);
        await VerifyAsync();

        await File.WriteAllTextAsync(_passwordFile, "next", Token);
        Assert.Equal(401, (await scraper.SendAsync("GET /metrics")).Status);
        Assert.Equal(names, await NamesAsync(_cluster.Api.As("metrics", "next")));

        async Task VerifyAsync()
        {
            Assert.Equal(names, await NamesAsync(scraper));
            Assert.Equal(names, await NamesAsync(_cluster.Admin));
            Assert.Equal(["lunch"], await NamesAsync(Alice));
            Assert.Empty(await NamesAsync(_cluster.Api));

            // No encoding or format that a scraper can request gets past the filter.
            const string Binary = "application/vnd.google.protobuf;proto=io.prometheus.client.MetricFamily";
            Assert.Empty(await NamesAsync(_cluster.Api.With("Accept", $"{Binary};encoding=delimited")));
            Assert.Empty(await NamesAsync(_cluster.Api.With("Accept-Encoding", "gzip")));
            Assert.Empty(await NamesAsync(_cluster.Api.With("Accept", "application/openmetrics-text;version=1.0.0")));
        }

        async Task<string[]> NamesAsync(ApiClient caller)
        {
            Reply reply = await caller.SendAsync("GET /metrics");

            // Brokers in one process share their other series, which end when any of those brokers stops.
            Assert.Contains("\ndotnet_assembly_count{", reply.Text);
            Assert.True(caller == scraper || names.All(reply.Text.Contains) || !reply.Text.Contains("layoffs"));
            return [.. names.Where(reply.Text.Contains)];
        }
    }

    [Fact]
    public async Task A_protection_does_not_name_the_hidden_queue_that_it_comes_from()
    {
        const string Shorter = "'configs':{'retention.ms':1000}";
        const string Change = "'action':'configure','kind':'topic','name':'letters'";
        await _cluster.Admin.CreateAsync("letters");
        await _cluster.Admin.OkAsync(
            "POST queues", "{'name':'merger','configs':{'errors.deadletterqueue.topic.name':'letters'}}");
        await _cluster.Admin.OkAsync("PUT protections/merger");
        await _cluster.Admin.ProduceAsync("letters", "{'value':1}");
        await AllowAsync(All, Topic, "letters");
        await AllowAsync(AlterConfigs, Cluster, AclBinding.ClusterName);
        await using BrokerClient sdk = Connect();

        string[] refusals =
        [
            (await Alice.SendAsync("DELETE topics/letters")).Text,
            (await Alice.SendAsync("PATCH topics/letters/configs", $"{{{Shorter}}}")).Text,
            (await Alice.SendAsync("POST topics/letters/purge", "{}")).Text,
            (await Alice.SendAsync("POST dry-run", $"{{'changes':[{{{Change},{Shorter}}}]}}")).Text,
            (await Assert.ThrowsAsync<RequestException>(() => sdk.Admin.DeleteTopicAsync("letters", Token))).Message,
        ];

        Assert.All(refusals[..^1], text => Assert.Matches(@"first lift the protection of NAME\.", text));
        Assert.All(refusals[..^2], text => Assert.Contains("DELETE /api/v1/protections/", text));
        Assert.Contains("`broker protection remove NAME`", refusals[^1]);
        JsonNode topic = await Alice.OkAsync("GET topics/letters");
        Assert.Single(topic["protections"]!.AsArray());
        Assert.All(
            [.. refusals, $"{topic}", (await Alice.SendAsync("GET protections")).Text],
            text => Assert.DoesNotContain("merger", text));
        (await _cluster.Admin.SendAsync("DELETE topics/letters")).Problem(400, "lift the protection of merger");
    }

    [Fact]
    public async Task A_collision_does_not_name_a_hidden_topic()
    {
        await _cluster.Admin.CreateAsync("merger.a_b");
        await AllowAsync(Create, Topic, "merger_a_b");

        (await Alice.SendAsync("POST topics", "{'name':'merger_a_b'}")).Problem(400, "(hidden)");
    }

    [Fact]
    public async Task Read_on_all_topics_does_not_show_the_schemas()
    {
        const string Records = "GET topics/__schema_registry/records?from=earliest";
        await _cluster.Admin.OkAsync("POST subjects/merger-value/versions", "{'schema':'true','type':'JSON'}");
        await AllowAsync(Read, Topic, "*");
        (await Alice.SendAsync(Records)).Problem(403, "__schema_registry");

        await AllowAsync(Read, Topic, "__schema_registry");
        Assert.NotEmpty((await Alice.OkAsync(Records))["records"]!.AsArray());
    }

    [Fact]
    public async Task No_interface_stores_an_ACL_that_can_never_match()
    {
        const string Allow = "{'principal':'User:dave','operation':'Read','resourceType':'Topic','resourceName':'*'}";
        string deny = Allow.Replace("'*'", "'secret.*','permission':'Deny'");

        (await _cluster.Admin.SendAsync("POST acls", $"{{'acls':[{Allow},{deny}]}}")).Problem(400, "can never match");
        RequestException refusal = await Assert.ThrowsAsync<RequestException>(
            () => _cluster.Sdk.Acls.CreateAsync([new("user:dave", Read, Topic, "a")], Token));

        Assert.Contains("write User:NAME", refusal.Message);
        Assert.Empty(await _cluster.Sdk.Acls.ListAsync(token: Token));
    }

    private BrokerClient Connect() => BrokerClient.Create(
        _cluster.Cluster.ClientOptions with { Sasl = new() { Username = "alice", Password = "secret" } });

    [Fact]
    public async Task The_state_of_dead_letters_needs_their_group_and_their_topic()
    {
        const string Waiting = "GET queues/jobs/dead-letters/waiting?offsets=0:0";
        await _cluster.Admin.OkAsync("POST queues", "{'name':'jobs'}");

        (await Alice.SendAsync(Waiting)).Problem(403);
        await AllowAsync(Describe, Group, "jobs");
        (await Alice.SendAsync(Waiting)).Problem(404);
        await AllowAsync(Describe, Topic, "jobs.dlq");
        await Alice.UntilAsync(Waiting, reply => reply.Status == 200);
        (await Alice.SendAsync(Waiting + string.Concat(Enumerable.Range(1, 100).Select(i => $",0:{i}")))).Problem(413);
    }

    private Task AllowAsync(AclOperation operation, AclResourceType type, string name) =>
        _cluster.Sdk.Acls.CreateAsync([new("User:alice", operation, type, name)], Token);
}
