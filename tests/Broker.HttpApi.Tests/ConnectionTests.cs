using System.Text.Json.Nodes;
using Broker.Client;

namespace Broker.HttpApi.Tests;

[Collection(nameof(SharedCluster))]
public sealed class ConnectionTests(ApiCluster cluster)
{
    private ApiClient Api => cluster.Api;

    [Fact]
    public async Task An_HTTP_client_can_close_its_own_connection_and_gets_the_response()
    {
        ApiClient self = (await cluster.ConnectAsync(2)).With("X-Client-Id", "self");
        JsonNode listed = Assert.Single((await self.OkAsync("GET connections?clientId=self"))["items"]!.AsArray())!;
        Assert.Equal("http 2 1", $"{listed["protocol"]} {listed["broker"]} {listed["requestsInFlight"]}");

        await self.OkAsync($"DELETE connections/{listed["id"]}");

        JsonNode next = await self.OkAsync("GET connections?clientId=self");
        Assert.NotEqual($"{listed["id"]}", Assert.Single(Column(next["items"], "id")));
    }

    [Fact]
    public async Task A_stream_that_never_ends_is_cut_off()
    {
        await Api.CreateAsync("endless");
        ApiClient reader = (await cluster.ConnectAsync(3)).With("X-Client-Id", "tail");
        using HttpResponseMessage stream = await reader.OpenAsync("GET topics/endless/tail?from=latest");
        stream.EnsureSuccessStatusCode();
        string id = Column((await Api.OkAsync("GET connections?clientId=tail"))["items"], "id").Single();

        await Api.OkAsync($"DELETE connections/{id}");

        await Assert.ThrowsAnyAsync<HttpRequestException>(() => stream.Content.ReadAsStringAsync(Token));
    }

    [Fact]
    public async Task A_Kafka_client_loses_no_record_when_its_connections_are_closed()
    {
        await Api.CreateAsync("closed", 3);
        await using BrokerClient client =
            BrokerClient.Create(ClientOptions.For(cluster.Cluster.BootstrapServers) with { ClientId = "busy" });
        await using Producer producer = client.CreateProducer();
        int sent = 0;
        for (int round = 0; round < 5; round++)
        {
            await SendAsync();
            Task sending = SendAsync();
            string[] ids = Column((await Api.OkAsync("GET connections?clientId=busy&protocol=kafka"))["items"], "id");
            Assert.NotEmpty(ids);
            foreach (string id in ids)
                await Api.OkAsync($"DELETE connections/{id}");
            await sending;
        }

        Assert.Equal(sent, (await Api.ReadAllAsync("closed")).Count);

        Task SendAsync() => Task.WhenAll(Enumerable.Range(0, 50).Select(async _ =>
            await producer.SendAsync(new() { Topic = "closed", Partition = sent++ % 3, Value = new byte[1] }, Token)));
    }

    [Theory]
    [InlineData("GET connections?sort=lag", 400, "client_id")]
    [InlineData("GET connections?protocol=mqtt", 400, "amqp-0-9-1")]
    [InlineData("GET connections?broker=9", 404, "no broker 9")]
    [InlineData("DELETE connections/7", 400, "not a connection id")]
    [InlineData("GET trace", 400, "'value' is missing")]
    public async Task A_bad_request_names_its_mistake(string line, int status, string text) =>
        (await Api.SendAsync(line)).Problem(status, text);
}
