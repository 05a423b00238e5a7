using System.Net;
using System.Net.Sockets;

namespace Broker.HttpApi.Tests;

[Collection(nameof(SharedCluster))]
public sealed class ConnectionLimitTests(ApiCluster cluster)
{
    private const int HighestLimit = 1024;

    [Fact]
    public async Task Idle_connections_do_not_displace_a_request_in_progress()
    {
        ApiClient api = await cluster.ConnectAsync(3);
        await api.CreateAsync("crowded");
        using HttpResponseMessage tail = await api.OpenAsync("GET topics/crowded/tail");
        List<TcpClient> idle = [];
        try
        {
            while (idle.Count < HighestLimit)
            {
                idle.Add(new TcpClient(AddressFamily.InterNetwork));
                await idle[^1].ConnectAsync(IPAddress.Loopback, api.Http.BaseAddress!.Port, Token);
            }

            // This needs a new connection, which is accepted after all the idle ones.
            await api.ProduceAsync("crowded", "{'value':'still open'}");
        }
        finally
        {
            idle.ForEach(client => client.Dispose());
        }

        using var events = new StreamReader(await tail.Content.ReadAsStreamAsync(Token));
        string? line = "";
        while (line?.Contains("still open") == false)
            line = await events.ReadLineAsync(Token);
        Assert.NotNull(line);
    }
}
