
namespace Broker.HttpApi.Tests;

[Trait("Tier", "Default")]
public sealed class SettingTests
{
    [Fact]
    public async Task Hosts_and_limits_are_configurable()
    {
        await using ApiCluster cluster = await StartAsync(1, new()
        {
            ["http.api.allowed.hosts"] = "a.example, b.example",
            ["http.api.max.request.bytes"] = "1024",
            ["http.api.max.concurrent.requests"] = "1",
            ["http.api.max.waiting.requests.per.user"] = "2",
            ["auto.create.topics.enable"] = "false",
        });
        ApiClient api = cluster.Api.With("Host", "B.example:443");

        (await api.SendAsync("POST topics/t/records", "{'records':[{'value':1}]}")).Problem(404, "does not exist");
        await api.CreateAsync("t");
        (await api.SendAsync("POST topics/t/records", new string(' ', 1025))).Problem(413, "1024");
        using (await api.OpenAsync("GET topics/t/tail"))
        using (await api.OpenAsync("GET topics/t/tail"))
        {
            (await api.SendAsync("GET topics/t/records?waitMs=1")).Problem(429, "User:ANONYMOUS is at the limit of 2");
            await api.ProduceAsync("t", "{'value':1}");
            Assert.Single(await api.ReadAllAsync("t"));
            Assert.Equal(200, (await api.SendAsync("GET /metrics")).Status);
        }

        await api.UntilAsync("GET topics/t/records?waitMs=1", reply => reply.Status == 200);
    }

    [Fact]
    public async Task A_small_heap_lowers_the_body_limit_and_makes_a_burst_take_turns()
    {
        await using var cluster = new ApiCluster
        {
            Options = new() { Brokers = 1, ConfigureEnvironment = (_, e) => e with { Limits = new(128 << 20, 4096) } },
        };
        await cluster.InitializeAsync();
        await cluster.Api.CreateAsync("t");
        string[] batch = [.. Enumerable.Repeat($"{{'value':'{new string('x', 100_000)}'}}", 15)];

        await Task.WhenAll(Enumerable.Range(0, 6).Select(_ => cluster.Api.ProduceAsync("t", batch)));

        Assert.Equal(90, (await cluster.Api.ReadAllAsync("t")).Count);
        (await cluster.Api.SendAsync("POST topics/t/records", new string(' ', 3 << 20))).Problem(413, "2097152");
    }

    [Fact]
    public async Task One_authenticated_listener_closes_the_API_to_anonymous_callers()
    {
        await using ApiCluster cluster = await StartAsync(1, new()
        {
            ["listeners.outside.bind"] = "127.0.0.1:0",
            ["listener.security.protocol.map"] = "outside:SASL_PLAINTEXT",
        });

        (await cluster.Api.SendAsync("GET topics")).Problem(401);
    }

    private static async Task<ApiCluster> StartAsync(int brokers, Dictionary<string, string> settings)
    {
        var cluster = new ApiCluster { Options = new() { Brokers = brokers, Settings = settings } };
        await cluster.InitializeAsync();
        return cluster;
    }
}
