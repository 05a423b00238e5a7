using System.Net;
using System.Text.Json.Nodes;
using Broker.Chaos.Clusters;
using Broker.Chaos.Harness.Production;
using Broker.Chaos.Tests.Production.Stress;
using Broker.Client;
using Broker.Model.Acls;
using Xunit;

namespace Broker.Chaos.Tests.Production.Sites;

/// <summary>The <c>broker site</c> commands, with the production profile at both sites.</summary>
[Trait("Tier", "Full")]
[Collection(nameof(ProductionCluster))]
public sealed class SiteOperationTests
{
    private const string Topic = "orders";

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public Task Records_schemas_and_access_survive_a_switch_and_a_failover()
    {
        Requires.Linux();
        return ProductionCluster.RunAsync(MoveAsync, Token, sites: 2);
    }

    private static async Task MoveAsync(ProductionCluster profile)
    {
        SitePair sites = profile.Sites!;
        await using BrokerClient root = BrokerClient.Create(profile.Connection);
        await root.Admin.CreateTopicAsync(Topic, new() { Partitions = 1 }, Token);
        ClientOptions writer = await profile.AddUserAsync("writer", [Grant.Topic(Topic, AclOperation.Write)], Token);
        JsonNode schema = await RegistryAsync("POST subjects/orders-value/versions", new { schema = "\"string\"" });
        await CheckAsync(offset: 0);

        await sites.StartStandbysAsync(Token);
        await sites.SwitchAsync();
        await CheckAsync(offset: 1);

        await sites.WaitForPointAsync(Token);
        await sites.StartStandbysAsync(Token);
        await Task.WhenAll(profile.Cluster.Nodes.Select(node => node.KillAsync()));
        await sites.FailOverAsync();
        await CheckAsync(offset: 3_000_000_000_000);
        Assert.Equal(0, await sites.RescueAsync());

        await new MixedLoad(profile).RunAsync(TimeSpan.FromSeconds(10), Token);

        async Task CheckAsync(long offset)
        {
            await using BrokerClient client = BrokerClient.Create(writer);
            await using var producer = client.CreateProducer<string, string>();
            Assert.Equal(offset, (await producer.SendAsync(new(Topic, "key", "value"), Token)).Offset.Value);

            using HttpClient http = profile.Http(profile.Cluster.Nodes[^1], writer);
            var refusal = await Assert.ThrowsAsync<HttpRequestException>(
                () => http.CallAsync($"DELETE topics/{Topic}", null, Token));
            Assert.Equal(HttpStatusCode.Forbidden, refusal.StatusCode);
            JsonNode stored = await RegistryAsync($"GET schemas/ids/{schema["id"]}", null);
            Assert.Equal("\"string\"", (string?)stored["schema"]);
        }

        async Task<JsonNode> RegistryAsync(string call, object? body)
        {
            using HttpClient http = profile.Registry(profile.Cluster.Nodes[0], profile.Connection);
            return await http.CallAsync(call, body, Token);
        }
    }
}
