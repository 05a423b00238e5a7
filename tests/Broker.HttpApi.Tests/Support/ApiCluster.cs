using System.Collections.Concurrent;
using System.Security.Cryptography.X509Certificates;
using Broker.Client;
using Broker.Model;
using Broker.Server.Http;
using Broker.Testing;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace Broker.HttpApi.Tests.Support;

/// <summary>Three brokers, of which only the first serves HTTP.</summary>
public class ApiCluster : IAsyncLifetime
{
    private readonly ConcurrentDictionary<int, Task<HttpServer>> _servers = [];
    private readonly ConcurrentBag<HttpClient> _clients = [];

    public TestClusterOptions Options { get; init; } = new() { Settings = { ["offsets.topic.num.partitions"] = "3" } };

    public TestCluster Cluster { get; private set; } = null!;

    public BrokerClient Sdk { get; private set; } = null!;

    public ApiClient Api { get; private set; } = null!;

    public LogLines Log { get; } = new();

    public async ValueTask InitializeAsync()
    {
        Cluster = await StartAsync(Options with { Loggers = Log });
        Sdk = await Cluster.ConnectAsync();
        Api = await ConnectAsync(1);
    }

    public async Task<ApiClient> ConnectAsync(int broker, string? certificateFile = null)
    {
        HttpServer server = await _servers.GetOrAdd(broker, id => HttpApiServer.StartAsync(
            new(new HostAndPort("127.0.0.1", 0), () => Cluster[id].Node, Log)
            {
                MapRoutes = api => api.MapDelete("/custom/{topic}", CustomRouteAsync).ExcludeFromDescription(),
            }));
        var handler = new SocketsHttpHandler { UseProxy = false, MaxResponseDrainSize = 0 };
        if (Cluster.Security?.Authority is { } authority)
        {
            handler.SslOptions.CertificateChainPolicy = new X509ChainPolicy
            {
                TrustMode = X509ChainTrustMode.CustomRootTrust,
                RevocationMode = X509RevocationMode.NoCheck,
                CustomTrustStore = { X509CertificateLoader.LoadCertificateFromFile(authority.CertificateFile) },
            };
        }

        if (certificateFile is not null)
            handler.SslOptions.ClientCertificates = [X509Certificate2.CreateFromPemFile(certificateFile)];
        string scheme = Cluster.Security is null ? "http" : "https";
        var client = new HttpClient(handler) { BaseAddress = new Uri($"{scheme}://{server.BoundAddress}/api/v1/") };
        _clients.Add(client);
        return new ApiClient(client);
    }

    public virtual async ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        foreach (HttpClient client in _clients)
            client.Dispose();
        foreach (Task<HttpServer> server in _servers.Values)
            await (await server).DisposeAsync();
        await Sdk.DisposeAsync();
        await Cluster.DisposeAsync();
    }

    protected virtual Task<TestCluster> StartAsync(TestClusterOptions options) => TestCluster.StartAsync(options);

    /// <summary>An application's own route, which deletes the records of partition 0 with the SDK.</summary>
    private static async Task CustomRouteAsync(HttpContext http)
    {
        var partition = new TopicPartition($"{http.Request.RouteValues["topic"]}", 0);
        Offset start = await ApiCall.Of(http).Client.Admin.DeleteRecordsAsync(partition, null, http.RequestAborted);
        await http.Response.WriteAsync($"{start.Value}", http.RequestAborted);
    }
}
