using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using Broker.Chaos.Harness.Operators;
using Broker.Chaos.Harness.Production;
using Broker.Client;
using Broker.Client.Connections;
using Broker.Model;
using Broker.Protocol;

namespace Broker.Chaos.Harness.Soak;

/// <summary>
/// Connects the random operator to real brokers. It uses the SDK's connections for TLS and the login, but not its
/// retries, because the model must know of every attempt. Not thread-safe.
/// </summary>
internal sealed class SocketTransport(ProductionCluster profile, ClientOptions user, string log = "operator.log")
    : IOperatorTransport, IAsyncDisposable
{
    private const string Schema = """{"schemaType":"JSON","schema":"{\"type\":\"integer\"}"}""";

    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(10);

    private readonly ConnectionPool[] _lanes = [new(user), new(user)];
    private readonly StreamWriter _log = new(Path.Combine(profile.Folder, log)) { AutoFlush = true };
    private int _registryCalls;

    public TimeProvider Time => TimeProvider.System;

    public IReadOnlyList<BrokerId> Brokers { get; } = [.. profile.Cluster.Nodes.Select(node => new BrokerId(node.Id))];

    public async Task<TResponse?> SendAsync<TResponse>(
        int lane, BrokerId broker, IRequestFor<TResponse> request, short version)
        where TResponse : class, IResponse, new()
    {
        try
        {
            HostAndPort address = profile.Cluster[broker.Value].Addresses.ClientAdvertised;
            BrokerConnection connection = await _lanes[lane].GetAsync(address, CancellationToken.None);
            return await connection.SendAsync(request, version, RequestTimeout, CancellationToken.None);
        }
        catch (Exception failure) when (failure is UnreachableException or RequestException)
        {
            Log($"broker {broker}: {failure.Message}");
            return null;
        }
    }

    public async Task<int?> RegisterAsync(string subject) =>
        (int)(await CallRegistryAsync(HttpMethod.Post, $"subjects/{subject}/versions", Schema))!["id"]!;

    public async Task DeleteSubjectsAsync(string prefix)
    {
        JsonNode? all = await CallRegistryAsync(HttpMethod.Get, "subjects?deleted=true");
        foreach (string subject in all!.AsArray().Select(each => (string)each!)
            .Where(each => each.StartsWith(prefix, StringComparison.Ordinal)))
        {
            await CallRegistryAsync(HttpMethod.Delete, $"subjects/{subject}");
            await CallRegistryAsync(HttpMethod.Delete, $"subjects/{subject}?permanent=true");
        }
    }

    public void InjectFault(BrokerId broker)
    {
        // The soak's nemesis has its own schedule.
    }

    public void Log(string line) => _log.WriteLine($"{Time.GetUtcNow():HH:mm:ss.fff} {line}");

    public async ValueTask DisposeAsync()
    {
        foreach (ConnectionPool lane in _lanes)
            await lane.DisposeAsync();
        await _log.DisposeAsync();
    }

    private async Task<JsonNode?> CallRegistryAsync(HttpMethod method, string path, string? body = null)
    {
        using HttpClient http = profile.Registry(profile.Cluster[1 + (_registryCalls++ % Brokers.Count)], user);
        using HttpRequestMessage request = new(method, path);
        request.Content = body is null ? null : new StringContent(body, Encoding.UTF8, "application/json");
        http.Timeout = RequestTimeout;
        try
        {
            using HttpResponseMessage response = await http.SendAsync(request);
            string text = await response.Content.ReadAsStringAsync();
            return response.IsSuccessStatusCode ? JsonNode.Parse(text)
                : method == HttpMethod.Delete && response.StatusCode == HttpStatusCode.NotFound ? null
                : throw new RetryException($"{method} {path}: {response.StatusCode} {text}");
        }
        catch (Exception failure) when (failure is HttpRequestException or TaskCanceledException)
        {
            throw new RetryException($"{method} {path}: {failure.Message}");
        }
    }
}
