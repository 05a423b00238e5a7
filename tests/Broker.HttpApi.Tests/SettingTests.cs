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
            ["http.api.max.concurrent.requests"] = "2",
            ["auto.create.topics.enable"] = "false",
        });
        ApiClient api = cluster.Api.With("Host", "B.example:443");

        (await api.SendAsync("POST topics/t/records", "{'records':[{'value':1}]}")).Problem(404, "does not exist");
        await api.CreateAsync("t");
        (await api.SendAsync("POST topics/t/records", new string(' ', 1025))).Problem(413, "1024");
        using (await api.OpenAsync("GET topics/t/tail"))
        using (await api.OpenAsync("GET topics/t/tail"))
        {
            (await api.SendAsync("GET topics")).Problem(429, "OVERLOADED");
            Assert.Equal(200, (await api.SendAsync("GET /metrics")).Status);
        }

        await api.UntilAsync("GET topics", reply => reply.Status == 200);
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

    [Fact]
    public async Task An_upgraded_cluster_must_be_finalized_first()
    {
        await using ApiCluster cluster = await StartAsync(2, new() { ["metadata.founding.level"] = "6" });

        (await cluster.Api.UntilAsync("GET topics", reply => reply.Status != 200)).Problem(503, "cluster finalize");
    }

    private static async Task<ApiCluster> StartAsync(int brokers, Dictionary<string, string> settings)
    {
        var cluster = new ApiCluster { Options = new() { Brokers = brokers, Settings = settings } };
        await cluster.InitializeAsync();
        return cluster;
    }
}
