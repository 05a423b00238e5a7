using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;
using Broker.Chaos.Clusters;
using Broker.Chaos.Harness.Operators;
using Broker.Chaos.Harness.Operators.Rules;
using Broker.Chaos.Harness.Soak;
using Broker.Chaos.Network;
using Broker.Client;
using Broker.Model;
using Broker.Model.Acls;

namespace Broker.Chaos.Harness.Production;

/// <summary>Connects the search of queue rules to real brokers, with RabbitMQ.Client. Not thread-safe.</summary>
internal sealed class RuleTransport(ProductionCluster profile) : IRuleTransport, IAsyncDisposable
{
    private const string Metric = "broker_deleted_total";

    private readonly List<SocketTransport> _logins = [new(profile, profile.Connection)];
    private int _channels;

    public IOperatorTransport Kafka => _logins[0];

    public Task<IRuleChannel> OpenChannelAsync(string host) => RabbitRuleChannel.OpenAsync(
        new(profile.Cluster[1 + (_channels++ % Kafka.Brokers.Count)].Addresses.Amqp, profile.Connection, host));

    public async Task<bool> InjectAsync(InjectedFault fault, BrokerId broker, TimeSpan duration)
    {
        Node node = profile.Cluster[broker.Value];
        bool hasEffect = node.IsRunning;
        switch (fault)
        {
            case InjectedFault.Kill or InjectedFault.Stop:
                await (fault == InjectedFault.Kill ? node.KillAsync() : node.StopAsync());
                await Task.Delay(duration);
                await node.StartAsync();
                break;
            case InjectedFault.Pause:
                node.Pause();
                await Task.Delay(duration);
                node.Resume();
                break;
            case InjectedFault.Partition:
                hasEffect = await IsolateAsync(node, duration);
                break;
            default:
                // Metadata shares its connections with replication, so only the simulator can delay it alone.
                return false;
        }

        foreach (Node each in profile.Cluster.Nodes)
            await profile.Cluster.WaitReadyAsync(each, CancellationToken.None);
        return hasEffect;
    }

    public async Task<BrokerId> FindMetadataLeaderAsync()
    {
        await using BrokerClient client = BrokerClient.Create(profile.Connection);
        try
        {
            return (await client.Quorum.DescribeAsync()).Leader;
        }
        catch (Exception failure) when (failure is UnreachableException or RequestException)
        {
            throw new RetryException(failure.Message);
        }
    }

    public async Task<IReadOnlyDictionary<string, long>?> CountDeletedAsync()
    {
        List<string> lines = [];
        foreach (Node node in profile.Cluster.Nodes)
        {
            using HttpClient http = profile.Cluster.CreateHttpClient(TimeSpan.FromMinutes(1));
            string text = await http.GetStringAsync(profile.Cluster.UrlOf(node.Addresses.Http, "metrics"));
            lines.AddRange(text.Split('\n').Where(line => line.StartsWith(Metric, StringComparison.Ordinal)));
        }

        return lines is [] ? null : MessageCopy.Reasons.ToDictionary(reason => reason, reason => lines
            .Where(line => line.Contains($"reason=\"{reason}\"", StringComparison.Ordinal))
            .Sum(line => long.Parse(line[line.LastIndexOf('}')..].Split(' ')[1], CultureInfo.InvariantCulture)));
    }

    public async Task<(bool IsSuccess, JsonNode? Body)?> CallRegistryAsync(
        HttpMethod method, string path, string? body = null)
    {
        using HttpClient http = profile.Registry(profile.Cluster[1], profile.Connection);
        using HttpRequestMessage request = new(method, path);
        request.Content = body is null ? null : new StringContent(body, Encoding.UTF8, "application/json");
        using HttpResponseMessage response = await http.SendAsync(request);
        string text = await response.Content.ReadAsStringAsync();
        Kafka.Log($"{method} {path}: {(int)response.StatusCode} {text}");
        return (int)response.StatusCode < 500
            ? (response.IsSuccessStatusCode, JsonNode.Parse(text))
            : throw new RetryException($"{method} {path}: {response.StatusCode} {text}");
    }

    public async Task<IOperatorTransport?> AddUserAsync(string name, IReadOnlyList<AclBinding> acls)
    {
        await using BrokerClient client = BrokerClient.Create(profile.Connection);
        await client.Acls.CreateAsync([.. acls]);
        _logins.Add(new(profile, await profile.AddUserAsync(name, [], CancellationToken.None), $"{name}.log"));
        return _logins[^1];
    }

    public async ValueTask DisposeAsync()
    {
        foreach (SocketTransport login in _logins)
            await login.DisposeAsync();
    }

    /// <summary>Returns whether any traffic was dropped.</summary>
    private async Task<bool> IsolateAsync(Node node, TimeSpan duration)
    {
        Link[] links =
        [
            .. profile.Cluster.Nodes.Where(other => other != node)
                .SelectMany(other => new Link[] { new(node.Id, other.Id), new(other.Id, node.Id) }),
        ];
        LinkCounts before = await profile.Network.CountAsync(links, LinkFault.Drop);
        await profile.Network.CutAsync(links);
        await Task.Delay(duration);
        LinkCounts after = await profile.Network.CountAsync(links, LinkFault.Drop);
        await profile.Network.CutAsync([]);
        return after != before;
    }
}
