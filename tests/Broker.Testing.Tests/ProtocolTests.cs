using System.Net;
using System.Net.Sockets;
using Broker.Server.Configuration;
using Xunit;
using static Broker.Testing.Tests.Orders;

namespace Broker.Testing.Tests;

public sealed class ProtocolTests
{
    private static readonly TestClusterOptions Both = new() { Brokers = 1, Amqp = true, HttpApi = true };

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Client_faults_and_kills_apply_to_AMQP_and_HTTP(bool isHttp)
    {
        await using TestCluster cluster = await TestCluster.StartAsync(Both, Token);
        TestBroker broker = cluster[1];
        Uri url = isHttp ? broker.HttpUrl : broker.AmqpUrl;
        Task RequestAsync() => isHttp ? GetAsync(url, "api/v1/topics") : GreetAsync(url);
        await RequestAsync();

        Func<IDisposable>[] faults =
            [broker.PartitionClients, broker.Pause, () => broker.DelayClients(TimeSpan.FromHours(1))];
        foreach (Func<IDisposable> begin in faults)
        {
            Task response;
            using (begin())
                await AssertBlockedAsync(response = RequestAsync());
            await response;
        }

        await broker.KillAsync();
        await Assert.ThrowsAnyAsync<Exception>(RequestAsync);
        await cluster.HealAsync(Token);
        await RequestAsync();
    }

    [Fact]
    public async Task The_HTTP_settings_are_honoured_or_refused()
    {
        var options = new TestClusterOptions { Brokers = 1, Settings = { ["http.bind"] = "127.0.0.1:0" } };
        await using (TestCluster cluster = await TestCluster.StartAsync(options, Token))
        {
            Assert.Equal("live\n", await GetAsync(cluster[1].HttpUrl, "health/live"));
            var noApi = await Assert.ThrowsAsync<HttpRequestException>(
                () => GetAsync(cluster[1].HttpUrl, "api/v1/topics"));
            Assert.Equal(HttpStatusCode.NotFound, noApi.StatusCode);
            var noAmqp = Assert.Throws<InvalidOperationException>(() => cluster[1].AmqpUrl);
            Assert.Contains("TestClusterOptions.Amqp", noAmqp.Message);
        }

        options.Settings["http.bind"] = "127.0.0.1:1";
        var refusal = await Assert.ThrowsAsync<ConfigurationException>(
            () => TestCluster.StartAsync(options with { Brokers = 3 }, Token));
        Assert.Contains("http.bind: 3 brokers cannot all bind", refusal.Message);
    }

    [Fact]
    public async Task A_secure_cluster_requires_TLS_and_a_login()
    {
        await using TestCluster cluster = await TestCluster.StartSecureAsync(Both, Token);
        using var handler = new SocketsHttpHandler { UseProxy = false };
        handler.SslOptions.RemoteCertificateValidationCallback = (_, certificate, _, _) => certificate is not null;
        using var http = new HttpClient(handler) { BaseAddress = cluster[1].HttpUrl };

        Assert.Equal(("amqps", "https"), (cluster[1].AmqpUrl.Scheme, cluster[1].HttpUrl.Scheme));
        Assert.Equal(HttpStatusCode.Unauthorized, (await http.GetAsync("api/v1/topics", Token)).StatusCode);
        byte[] login = System.Text.Encoding.UTF8.GetBytes($"admin:{cluster.Security!.Admin.Password}");
        http.DefaultRequestHeaders.Authorization = new("Basic", Convert.ToBase64String(login));
        Assert.Equal(HttpStatusCode.OK, (await http.GetAsync("api/v1/topics", Token)).StatusCode);
        Assert.Equal(HttpStatusCode.OK, (await http.GetAsync("api/overview", Token)).StatusCode);
    }

    private static async Task<string> GetAsync(Uri server, string path)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        return await http.GetStringAsync(new Uri(server, path), Token);
    }

    private static async Task GreetAsync(Uri server)
    {
        using var socket = new TcpClient();
        await socket.ConnectAsync(server.Host, server.Port, Token);
        await socket.GetStream().WriteAsync("AMQP\0\0\t\u0001"u8.ToArray(), Token);
        byte[] frameType = new byte[1];
        await socket.GetStream().ReadExactlyAsync(frameType, Token);
        Assert.Equal(1, frameType[0]);
    }
}
