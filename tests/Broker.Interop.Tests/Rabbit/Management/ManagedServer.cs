using System.Net.Http.Headers;
using System.Text;
using System.Text.Json.Nodes;
using Broker.Interop.Tests.Cluster;
using RabbitMQ.Client;
using Xunit;

namespace Broker.Interop.Tests.Rabbit.Management;

/// <summary>The AMQP listener and the management API of one broker or RabbitMQ node.</summary>
internal sealed record ManagedServer(int AmqpPort, string Http)
{
    private static readonly HttpClient Client = new()
    {
        DefaultRequestHeaders =
        {
            Authorization = new AuthenticationHeaderValue("Basic", Convert.ToBase64String("guest:guest"u8)),
        },
    };

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public static async Task<(ProcessCluster Cluster, ManagedServer[] Servers)> StartClusterAsync()
    {
        int[] ports = FreePorts.Take(3);
        ProcessCluster cluster = await ProcessCluster.StartAsync(configure: settings =>
        {
            settings["amqp.bind"] = $"127.0.0.1:{ports[(int)settings["broker.id"]! - 1]}";
            settings["amqp.rabbitmq.version"] = "4.1.7";
            settings["http.api.enable"] = true;
            settings["http.api.rabbitmq.enable"] = true;
        });
        return (cluster, [.. cluster.Brokers.Select(each => new ManagedServer(ports[each.Id - 1], each.Http))]);
    }

    public string UrlOf(string host) => $"amqp://guest:guest@127.0.0.1:{AmqpPort}/{Uri.EscapeDataString(host)}";

    public Task<IConnection> ConnectAsync(string host) =>
        new ConnectionFactory { Uri = new(UrlOf(host)), AutomaticRecoveryEnabled = false }.CreateConnectionAsync(Token);

    /// <param name="call">Such as <c>PUT vhosts/a</c>.</param>
    /// <param name="body">JSON with single quotes.</param>
    public async Task<(int Status, JsonNode? Body)> SendAsync(string call, string? body = null)
    {
        using HttpRequestMessage request = new(new(call.Split(' ')[0]), $"http://{Http}/api/{call.Split(' ')[1]}");
        if (body is not null || request.Method == HttpMethod.Put)
            request.Content = new StringContent(body?.Replace('\'', '"') ?? "", Encoding.UTF8, "application/json");
        using HttpResponseMessage response = await Client.SendAsync(request, Token);
        string text = await response.Content.ReadAsStringAsync(Token);
        return ((int)response.StatusCode, text == "" ? null : JsonNode.Parse(text));
    }

    public async Task<JsonNode> OkAsync(string call, string? body = null)
    {
        (int status, JsonNode? response) = await SendAsync(call, body);
        Assert.True(status < 300, $"{call}: {status} {response}");
        return response!;
    }
}
