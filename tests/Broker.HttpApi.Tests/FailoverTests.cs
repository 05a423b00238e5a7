using System.Text.Json.Nodes;
using Broker.Testing;

namespace Broker.HttpApi.Tests;

[Trait("Tier", "Default")]
public sealed class FailoverTests
{
    [Fact]
    public Task Records_are_written_once_and_in_order_when_the_leader_is_killed() => RunAsync("kill");

    [Fact]
    [Trait("Tier", "Full")]
    public Task Records_are_written_once_and_in_order_when_leaders_are_isolated_or_stop() =>
        RunAsync("isolate", "stop");

    [Fact]
    public async Task A_group_is_administered_after_its_coordinator_hangs()
    {
        await using var cluster = new ApiCluster();
        await cluster.InitializeAsync();
        await cluster.Api.CreateAsync("orders");
        await cluster.Api.ProduceAsync("orders", "{'value':1}");
        await cluster.Sdk.Groups.ResetAsync("g", [new(new("orders", 0), null, new(0))], Token);
        int hung = (int)(await cluster.Api.OkAsync("GET groups/g"))["coordinator"]!;
        ApiClient api = await cluster.ConnectAsync((hung % 3) + 1);
        await api.OkAsync("GET groups/g");

        using IDisposable pause = cluster.Cluster[hung].Pause();
        Task<Reply> configs = api.SendAsync($"GET brokers/{hung}/configs");

        Assert.NotEqual(hung, (int)(await api.OkAsync("GET groups/g"))["coordinator"]!);
        Assert.Equal(["g"], Column((await api.OkAsync("GET groups"))["items"], "id"));
        Assert.Equal(1, (int)(await api.OkAsync("POST topics/orders/purge", "{}"))["deleted"]!);
        (await configs).Problem(503, "BROKER_NOT_AVAILABLE");
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task A_redrive_waits_through_a_long_election()
    {
        await using var cluster = new ApiCluster();
        await cluster.InitializeAsync();
        await cluster.Api.OkAsync("POST queues", "{'name':'jobs','replicationFactor':3}");
        await Task.WhenAll(cluster.Cluster[2].KillAsync(), cluster.Cluster[3].KillAsync());
        Task<JsonNode> redrive = cluster.Api.OkAsync("POST queues/jobs/redrive", "{'deadLetterTopic':'jobs.dlq'}");

        // The outage outlasts the default timeout of a call, which is 10 s.
        await Task.Delay(TimeSpan.FromSeconds(11), Token);
        cluster.Cluster[2].Start();
        cluster.Cluster[3].Start();

        Assert.True((bool)(await redrive)["isComplete"]!);
    }

    private static async Task RunAsync(params string[] faults)
    {
        await using var cluster = new ApiCluster();
        await cluster.InitializeAsync();
        await cluster.Api.CreateAsync("orders");
        foreach (string fault in faults)
        {
            await cluster.Cluster.HealAsync(Token);
            TestBroker leader = await cluster.Cluster.WaitForLeaderAsync("orders", 0, Token);
            ApiClient api = await cluster.ConnectAsync((leader.Id % 3) + 1);
            await api.UntilAsync("GET health", reply => $"{reply.Json["status"]}" == "healthy");
            Task failed = Task.CompletedTask;
            await Task.WhenAll(Enumerable.Range(0, 4).Select(async writer =>
            {
                for (int i = 0; i < 30; i++)
                {
                    await api.ProduceAsync("orders", $"{{'value':'{fault}{writer} {i}'}}");
                    if ((writer, i) == (0, 5))
                        failed = InjectAsync(fault, leader);
                }
            }));
            await failed;

            var values = (await api.ReadAllAsync("orders")).Select(v => v.Split(' ')).ToLookup(v => v[0], v => v[1]);
            for (int writer = 0; writer < 4; writer++)
                Assert.Equal(Enumerable.Range(0, 30).Select(i => $"{i}"), values[$"{fault}{writer}"]);
            if (fault == "kill")
                await AssertReportedDownAsync(cluster, api, leader.Id);
        }
    }

    private static Task InjectAsync(string fault, TestBroker broker) =>
        fault == "kill" ? broker.KillAsync() : fault == "stop" ? broker.StopAsync() : broker.IsolateAsync();

    private static async Task AssertReportedDownAsync(ApiCluster cluster, ApiClient api, int broker)
    {
        JsonNode health = (await api.UntilAsync("GET health", r => r.Text.Contains($"broker {broker} is down"))).Json;
        Assert.Equal("unhealthy", $"{health["status"]}");
        Assert.All(Column(health["problems"], "remedy"), Assert.NotEmpty);
        (await (await cluster.ConnectAsync(broker)).SendAsync("GET topics")).Problem(503, "NOT_READY");
    }
}
