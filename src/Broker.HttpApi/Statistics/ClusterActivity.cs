using System.Collections.Concurrent;
using System.Diagnostics;
using Broker.HttpApi.Errors;
using Broker.Model;
using Broker.Protocol;
using Broker.Server.Controller;
using Broker.Server.Extensions;
using Broker.Server.Monitoring;
using Broker.Server.Monitoring.Lag;

namespace Broker.HttpApi.Statistics;

/// <summary>
/// Combines all brokers' reports of topic usage and lag. Callers share a recent result, so the load on the cluster does
/// not grow with their number. Results are not filtered: callers authorize. Thread-safe.
/// </summary>
internal sealed class ClusterActivity
{
    private const int ConcurrentCalls = 8;
    private static readonly TimeSpan MaxAge = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan ShortWait = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    private readonly Recent<UsageSurvey> _usage = new(SurveyUsageAsync);
    private readonly Recent<LagSurvey> _lags =
        new(node => LagSurvey.TakeAsync(node.Cluster, node.Activity, CancellationToken.None));

    public Task<UsageSurvey> UsageAsync(ExtensionHost node, CancellationToken token) =>
        _usage.Get(node).WaitAsync(token);

    public Task<LagSurvey> LagsAsync(ExtensionHost node, CancellationToken token) => _lags.Get(node).WaitAsync(token);

    /// <summary>Null if the survey takes long.</summary>
    public async Task<LagSurvey?> TryLagsAsync(ExtensionHost node, CancellationToken token)
    {
        Task<LagSurvey> survey = _lags.Get(node);
        await Task.WhenAny(survey, Task.Delay(ShortWait, token));
        return survey.IsCompletedSuccessfully ? await survey : null;
    }

    /// <summary>Never cached, because rates are derived from consecutive results.</summary>
    public static async Task<CounterSurvey> QueueCountersAsync(ExtensionHost node, CancellationToken token)
    {
        List<CounterReport> reports = [];
        BrokerId[] unavailable = await CollectAsync<CounterReport>(node, ReadAsync, reports.Add)
            .WaitAsync(Timeout, token);

        // A broker that is down serves no clients, so the sum is right without it.
        return new(reports, !node.Cluster.IsInMinority && !unavailable.Any(node.Cluster.IsAlive));

        async Task<CounterReport[]?> ReadAsync(BrokerId broker, CancellationToken stop)
        {
            if (await node.Activity.QueuesAsync(broker, stop) is not { IsComplete: true } report)
                return null;

            var counters = report.Published.ToDictionary(
                each => new QueueCounter(JobStep.Published, each.Key), each => each.Value);
            foreach ((string group, string topic, long delivered, long accepted) in report.Groups)
            {
                counters[new(JobStep.Delivered, topic, group)] = delivered;
                counters[new(JobStep.Accepted, topic, group)] = accepted;
            }

            return [new(broker.Value, report.StartedAt, report.UptimeMs, counters)];
        }
    }

    private static async Task<UsageSurvey> SurveyUsageAsync(ExtensionHost node)
    {
        Dictionary<Guid, TopicUsage> topics = [];
        BrokerId[] unavailable = await CollectAsync<TopicUsage>(node, node.Activity.TopicsAsync, usage =>
            topics[usage.Topic] = topics.TryGetValue(usage.Topic, out TopicUsage? sum) ? Add(sum, usage) : usage);
        return new UsageSurvey(topics, unavailable);

        static TopicUsage Add(TopicUsage left, TopicUsage right) => new(
            left.Topic, left.Bytes + right.Bytes,
            (left.Rate, right.Rate) is ({ } a, { } b)
                ? new TopicRate(a.Records + b.Records, a.BytesIn + b.BytesIn, a.BytesOut + b.BytesOut)
                : null);
    }

    /// <summary>Passes each item of each report to <paramref name="add"/>, one at a time.</summary>
    /// <returns>The brokers that did not report.</returns>
    private static async Task<BrokerId[]> CollectAsync<T>(
        ExtensionHost node, Func<BrokerId, CancellationToken, Task<T[]?>> read, Action<T> add)
    {
        IClusterView cluster = node.Cluster;
        ConcurrentBag<BrokerId> unavailable = [];
        Lock gate = new();
        ParallelOptions parallel = new() { MaxDegreeOfParallelism = ConcurrentCalls };
        await Parallel.ForEachAsync(cluster.Image.Brokers.Keys, parallel, async (broker, token) =>
        {
            if (!cluster.IsAlive(broker) || await read(broker, token) is not { } items)
            {
                unavailable.Add(broker);
                return;
            }

            lock (gate)
                Array.ForEach(items, add);
        });
        return [.. unavailable.Order()];
    }

    private sealed class Recent<T>(Func<ExtensionHost, Task<T>> load)
    {
        private readonly Lock _gate = new();
        private Task<T>? _latest;
        private long _started;

        public Task<T> Get(ExtensionHost node)
        {
            lock (_gate)
            {
                if (_latest is null || (_latest.IsCompleted && Stopwatch.GetElapsedTime(_started) > MaxAge))
                    (_latest, _started) = (LoadAsync(node), Stopwatch.GetTimestamp());
                return _latest;
            }
        }

        // A survey that never ended would block all later ones.
        private async Task<T> LoadAsync(ExtensionHost node)
        {
            try
            {
                return await load(node).WaitAsync(Timeout);
            }
            catch (TimeoutException)
            {
                throw KafkaErrors.Of(ErrorCode.RequestTimedOut, "The brokers did not report their usage in time.");
            }
        }
    }
}

/// <param name="Topics">By topic id.</param>
internal sealed record UsageSurvey(IReadOnlyDictionary<Guid, TopicUsage> Topics, BrokerId[] Unavailable);

/// <param name="IsComplete">Whether all live brokers reported.</param>
internal sealed record CounterSurvey(IReadOnlyList<CounterReport> Reports, bool IsComplete);
