using Broker.HttpApi.Pipeline;
using Broker.Metadata;
using Broker.Server.Configuration;
using Broker.Server.Monitoring.Lag;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Broker.HttpApi.Statistics;

/// <summary>
/// Samples the lag of all groups and the rates of all queues for as long as the API is served. The history is kept
/// here rather than on the coordinators, so that it outlasts their failovers, and costs nothing without the API.
/// </summary>
internal sealed partial class LagSampler(HttpApiHost host, ClusterActivity activity) : BackgroundService
{
    public const int IntervalMs = 10_000;


    private readonly ILogger _logger = host.Loggers.CreateLogger(ApiPipeline.LogCategory);

    public LagHistory History { get; } = new(HistoryBytes(host));

    public QueueRateHistory Rates { get; } = new(HistoryBytes(host));

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using PeriodicTimer timer = new(TimeSpan.FromMilliseconds(IntervalMs));

        // The server is disposed without being stopped, and the host would log a cancellation then as a failure.
        using CancellationTokenRegistration stop = stoppingToken.Register(timer.Dispose);
        while (await timer.WaitForNextTickAsync(CancellationToken.None))
        {
            try
            {
                await SampleAsync(stoppingToken);
            }
            catch (Exception failure)
            {
                // An exception would stop the HTTP server, and with it the health checks.
                if (!stoppingToken.IsCancellationRequested)
                    LogFailure(failure);
            }
        }
    }

    private static long HistoryBytes(HttpApiHost host) =>
        HeapShare.HttpHistory.BytesOf(host.Node().Options.Resources);

    private async Task SampleAsync(CancellationToken token)
    {
        if (host.Node() is not { IsReady: true, Host: { } node })
            return;

        long time = node.Time.GetUtcNow().ToUnixTimeMilliseconds();
        LagSurvey survey = await activity.LagsAsync(node, token);
        History.Add(
            time,
            survey.ByTopic.SelectMany(lags => lags)
                .Select(each => new LagSample(each.Group, each.IsShare, each.Topic, each.Lag)));

        CounterSurvey counters = await ClusterActivity.QueueCountersAsync(node, token);
        Rates.Add(time, counters.Reports, counters.IsComplete, GroupsOf);

        // The lags can be older than a new queue.
        IEnumerable<string> GroupsOf(string topic) => survey.ByTopic[topic].Where(each => each.IsShare)
            .Select(each => each.Group)
            .Union(node.Cluster.Image.FindQueue(topic) is not null ? [topic] : []);
    }

    [LoggerMessage(LogLevel.Warning, "Sampling the lag of groups failed")]
    private partial void LogFailure(Exception failure);
}
