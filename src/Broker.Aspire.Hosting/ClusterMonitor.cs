using Aspire.Hosting.ApplicationModel;
using Broker.Client;
using Broker.Client.Queues;
using Broker.Protocol;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;

namespace Broker.Aspire.Hosting;

/// <summary>Derives the state of a cluster from its brokers, and creates its topics and queues at startup.</summary>
internal sealed partial class ClusterMonitor(
    BrokerClusterResource cluster, string servers, ResourceNotificationService notifications, ILogger log)
{
    private const string Unavailable = "Unavailable";

    /// <summary>The health checks of Aspire's Kafka integration write to it, and rely on auto-creation.</summary>
    private const string HealthCheckTopic = "healthchecks-topic";

    private static readonly Dictionary<string, string?> HealthCheckRetention =
        new() { ["retention.ms"] = "3600000", ["segment.ms"] = "3600000" };

    private readonly HashSet<BrokerResource> _ready = [], _stopped = [];
    private bool _hasStarted;

    public async Task RunAsync(CancellationToken stopping)
    {
        try
        {
            await foreach (ResourceEvent change in notifications.WatchAsync(stopping))
            {
                if (change.Resource is BrokerResource broker && cluster.Brokers.Contains(broker))
                    await UpdateAsync(broker, change.Snapshot, stopping);
            }
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            // The app host is stopping.
        }
    }

    private async Task UpdateAsync(BrokerResource broker, CustomResourceSnapshot snapshot, CancellationToken token)
    {
        bool isStopped = KnownResourceStates.TerminalStates.Contains(snapshot.State?.Text);
        bool hasChanged = isStopped ? _stopped.Add(broker) : _stopped.Remove(broker);
        hasChanged |= snapshot.HealthStatus == HealthStatus.Healthy ? _ready.Add(broker) : _ready.Remove(broker);
        if (!hasChanged)
            return;
        if (isStopped && !_hasStarted)
            LogStopped(log, broker.Name);

        string state = await NextStateAsync(token);
        if (state == Unavailable)
            LogUnavailable(log, _ready.Count, cluster.Brokers.Count);
        else
            LogReady(log, _ready.Count, cluster.Brokers.Count);
        string? style = state == Unavailable ? KnownResourceStateStyles.Error
            : _hasStarted && _ready.Count < cluster.Brokers.Count ? KnownResourceStateStyles.Warn
            : null;
        await notifications.PublishUpdateAsync(cluster, last => last with
        {
            State = new(state, style),
            StartTimeStamp = last.StartTimeStamp ?? snapshot.StartTimeStamp,
            Urls = [.. cluster.Brokers.Where(_ready.Contains).Take(1).Select(ConsoleOf)],
        });
        foreach (IResource child in cluster.Children)
            await notifications.PublishUpdateAsync(child, last => last with { State = new(state, style) });
    }

    private async Task<string> NextStateAsync(CancellationToken token)
    {
        if (_hasStarted)
            return _ready.Count > cluster.Brokers.Count / 2 ? KnownResourceStates.Running : Unavailable;
        if (_ready.Count < cluster.Brokers.Count)
            return _stopped.Count == 0 ? KnownResourceStates.Starting : KnownResourceStates.FailedToStart;
        try
        {
            await CreateDeclaredAsync(token);
            _hasStarted = true;
            return KnownResourceStates.Running;
        }
        catch (Exception e) when (!token.IsCancellationRequested)
        {
            LogNotCreated(log, e.Message);
            return KnownResourceStates.FailedToStart;
        }
    }

    private async Task CreateDeclaredAsync(CancellationToken token)
    {
        await using BrokerClient client = BrokerClient.Create(ClientOptions.For(servers));
        Dictionary<string, TopicSettings> topics = new(cluster.Topics);
        bool isNew = (await client.Admin.ListTopicsAsync(token)).All(topic => topic.IsInternal);
        if (isNew && !cluster.Queues.ContainsKey(HealthCheckTopic))
            topics.TryAdd(HealthCheckTopic, new() { Partitions = 1, Configs = HealthCheckRetention });
        foreach ((string name, TopicSettings settings) in topics)
        {
            try
            {
                await client.Admin.CreateTopicAsync(name, settings, token);
            }
            catch (RequestException e) when (e.Code == ErrorCode.TopicAlreadyExists)
            {
                LogExists(log, name);
            }
        }

        foreach ((string name, QueueSettings settings) in cluster.Queues)
        {
            if (!await client.Queues.CreateAsync(name, settings, token))
                LogExists(log, name);
        }
    }

    private static UrlSnapshot ConsoleOf(BrokerResource broker) =>
        new(null, $"http://{BrokerResource.Host}:{broker.Ports.Http}/", IsInternal: false)
        {
            DisplayProperties = new("Console"),
        };

    [LoggerMessage(LogLevel.Information, "{Ready} of {Brokers} brokers are ready.")]
    private static partial void LogReady(ILogger log, int ready, int brokers);

    [LoggerMessage(LogLevel.Error, "{Ready} of {Brokers} brokers are ready: no majority. Start the stopped brokers.")]
    private static partial void LogUnavailable(ILogger log, int ready, int brokers);

    [LoggerMessage(LogLevel.Error, "{Broker} stopped before the cluster was ready. Its log has the cause.")]
    private static partial void LogStopped(ILogger log, string broker);

    [LoggerMessage(LogLevel.Error, "Correct the declaration in the app host, or restart a broker to retry: {Cause}")]
    private static partial void LogNotCreated(ILogger log, string cause);

    [LoggerMessage(LogLevel.Information, "'{Name}' already exists, and keeps its settings.")]
    private static partial void LogExists(ILogger log, string name);
}
