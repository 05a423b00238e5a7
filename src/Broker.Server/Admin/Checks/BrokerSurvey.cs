using Broker.Metadata;
using Broker.Model;
using Broker.Protocol.Admin.Health;
using Broker.Server.Health;
using Broker.Server.Routing.Inspection;
using Broker.Server.Security;
using Broker.Server.Services;

namespace Broker.Server.Admin.Checks;

/// <summary>
/// Collects the brokers' reports for one operation. It queries brokers concurrently, and skips a broker after its first
/// failure, so a hung broker costs one timeout. One caller at a time.
/// </summary>
/// <param name="call">Its timeout applies to each query.</param>
/// <param name="unreachable">The brokers that the client could not reach. They count as silent.</param>
internal sealed class BrokerSurvey(
    BrokerInspector inspector, CallContext call, Authorizer authorizer, IReadOnlyDictionary<int, string>? unreachable)
{
    /// <summary>The most partitions in one query. It bounds a peer message, and the reports in memory.</summary>
    public const int BatchSize = 1000;

    public SortedDictionary<BrokerId, BrokerHealth> Reports { get; } = [];

    /// <summary>The brokers that did not respond, with the reason.</summary>
    public SortedDictionary<BrokerId, string> Silent { get; } = [];

    /// <summary>A link from a broker that did not report is described by its other end.</summary>
    public IEnumerable<LinkStatus> Links => Reports
        .SelectMany(report => report.Value.Links, (report, link) => (Link: link, IsInbound: link.To == report.Key))
        .OrderBy(each => (each.Link.From, each.Link.To, each.IsInbound))
        .Select(each => each.Link).DistinctBy(link => (link.From, link.To));

    public bool IsResponding(BrokerId broker) => Reports.ContainsKey(broker) && !Silent.ContainsKey(broker);

    public IEnumerable<Finding> Conditions(Severity severity) =>
        from report in Reports
        from condition in report.Value.Conditions
        where condition.Severity == severity
        let shown = condition.For(resource => authorizer.CanSee(call, resource))
        let cause = $"broker {report.Key}: {shown.Text.TrimEnd('.')}"
        select ClusterFindings.Of(Convert(severity), condition.Kind, cause, null, report.Key) with
        {
            Resources = shown.Resources,
        };

    /// <summary>Adds the reports of those brokers that have not been queried yet.</summary>
    public async Task CollectAsync(IEnumerable<BrokerId> brokers)
    {
        var reports = await QueryAsync(brokers.Except(Reports.Keys), each => inspector.DescribeHealthAsync(call, each));
        foreach ((BrokerId broker, BrokerHealth report) in reports)
            Reports[broker] = report;
    }

    /// <param name="isQueried">Selects among the brokers that have a replica.</param>
    /// <returns>Each partition's replicas, ordered by broker.</returns>
    public async Task<ILookup<TopicPartition, ReplicaReport>> DescribeReplicasAsync(
        IEnumerable<SurveyedPartition> batch, Func<BrokerId, bool> isQueried, bool abnormalOnly = false)
    {
        ILookup<BrokerId, TopicPartition> hosted = batch
            .SelectMany(each => each.Image.Replicas.Where(isQueried), (each, broker) => (each.Name, Broker: broker))
            .ToLookup(each => each.Broker, each => each.Name);
        var reports = await QueryAsync(
            hosted.Select(each => each.Key),
            broker => inspector.DescribeReplicasAsync(call, broker, new([.. hosted[broker]], abnormalOnly)));
        return reports.Values.SelectMany(each => each).ToLookup(each => each.Partition);
    }

    private static FindingSeverity Convert(Severity severity) => severity switch
    {
        Severity.Failure => FindingSeverity.Error,
        Severity.Warning => FindingSeverity.Warning,
        Severity.Note => FindingSeverity.Note,
    };

    private async Task<SortedDictionary<BrokerId, T>> QueryAsync<T>(
        IEnumerable<BrokerId> brokers, Func<BrokerId, Task<T>> query)
    {
        List<(BrokerId, Task<T>)> running = [];
        foreach (BrokerId broker in brokers.Where(each => !Silent.ContainsKey(each)))
        {
            if (unreachable?.GetValueOrDefault(broker.Value) is { } reason)
                Silent[broker] = reason;
            else
                running.Add((broker, query(broker)));
        }

        SortedDictionary<BrokerId, T> results = [];
        foreach ((BrokerId broker, Task<T> result) in running)
        {
            try
            {
                results[broker] = await result;
            }
            catch (AdminException failure)
            {
                Silent[broker] = failure.Message;
            }
        }

        return results;
    }
}

internal readonly record struct SurveyedPartition(TopicImage Topic, int Index)
{
    public TopicPartition Name => new(Topic.Name, Index);

    public PartitionImage Image => Topic.Partitions[Index];

    public static IEnumerable<SurveyedPartition> AllOf(ClusterImage image) => image.Topics.Values
        .SelectMany(topic => topic.Partitions.Select((_, index) => new SurveyedPartition(topic, index)));
}
