using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;
using Broker.Chaos.Clusters;
using Broker.Chaos.Harness.Clients;
using Broker.Chaos.Harness.Operators;
using Broker.Chaos.Harness.Operators.Rules;
using Broker.Chaos.Harness.Soak;
using Broker.Client;
using Broker.Model.Acls;
using RabbitMQ.Client;
using RabbitMQ.Client.Exceptions;

namespace Broker.Chaos.Harness.Production;

/// <summary>Connects the search of queue rules to real brokers, with RabbitMQ.Client. Not thread-safe.</summary>
internal sealed class RuleTransport(ProductionCluster profile) : IRuleTransport, IAsyncDisposable
{
    private const string Metric = "broker_deleted_total";

    private readonly List<SocketTransport> _logins = [new(profile, profile.Connection)];
    private (string Host, SingleChannel Connection, IChannel Channel)? _amqp;

    public IOperatorTransport Kafka => _logins[0];

    public async Task<List<QueuedMessage>?> TakeAsync(string host, string queue, int maxMessages, Settling outcome)
    {
        IChannel channel = await OpenAsync(host);
        List<QueuedMessage> taken = [];
        try
        {
            while (taken.Count < maxMessages && await channel.BasicGetAsync(queue, autoAck: false) is { } message)
                taken.Add(QueuedMessage.Parse(message.Body.Span, message.RoutingKey));
            if (outcome == Settling.Ack)
                await channel.BasicAckAsync(0, multiple: true);
            else
                await channel.BasicNackAsync(0, multiple: true, requeue: outcome == Settling.Requeue);

            // The broker responds to this only after it has applied the outcomes.
            await channel.QueueDeclarePassiveAsync(queue);
            return taken;
        }
        catch (OperationInterruptedException missing) when (missing.ShutdownReason?.ReplyCode == Constants.NotFound)
        {
            return null;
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
        await (_amqp?.Connection.DisposeAsync() ?? default);
        foreach (SocketTransport login in _logins)
            await login.DisposeAsync();
    }

    private async Task<IChannel> OpenAsync(string host)
    {
        if (_amqp is { Channel.IsOpen: true } open && open.Host == host)
            return open.Channel;

        await (_amqp?.Connection.DisposeAsync() ?? default);
        SingleChannel connection = new(profile.Cluster[1].Addresses.Amqp, profile.Connection, host);
        _amqp = (host, connection, await connection.OpenAsync(confirms: false, CancellationToken.None));
        return _amqp.Value.Channel;
    }
}
