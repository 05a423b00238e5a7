using Broker.Metadata;
using Broker.Model;
using Broker.Protocol.Admin.Lag;
using Broker.Replication;
using Broker.Server.Controller;

namespace Broker.Server.Monitoring.Lag;

/// <summary>The lag that all brokers report. It is not filtered: callers authorize.</summary>
/// <param name="Unavailable">The brokers that did not report.</param>
internal sealed record LagSurvey(ILookup<string, GroupLag> ByTopic, BrokerId[] Unavailable)
{
    private const int ConcurrentCalls = 8;

    public static async Task<LagSurvey> TakeAsync(
        IClusterView cluster, ActivityReports reports, CancellationToken token)
    {
        Dictionary<(string Group, string Topic, bool IsShare), GroupLag> lags = [];
        List<BrokerId> unavailable = [.. cluster.Image.Brokers.Keys.Where(id => !cluster.IsAlive(id))];
        foreach (BrokerId[] brokers in cluster.Image.Brokers.Keys.Except(unavailable).ToArray().Chunk(ConcurrentCalls))
        {
            Task<GroupLag[]?>[] calls = Array.ConvertAll(brokers, broker => reports.LagsAsync(broker, token));
            await Waiting.AllAsync(calls);
            unavailable.AddRange(brokers.Where((_, at) => calls[at].Result is null));

            // Each leader reports a part of a backlog. A consumer group has one coordinator, or two during a failover.
            foreach (GroupLag each in calls.SelectMany(call => call.Result ?? []))
            {
                var key = (each.Group, each.Topic, each.IsShare);
                lags[key] = each.IsShare && lags.TryGetValue(key, out GroupLag? sum) ? sum.Plus(each) : each;
            }
        }

        IEnumerable<GroupLag> all =
            from each in lags.Values
            let topic = cluster.Image.FindTopic(each.Topic)
            where topic is not null
            select !each.IsShare || AllLeadersReported(topic) ? each : each with { Lag = null, Status = null };
        return new(all.ToLookup(each => each.Topic), [.. unavailable.Order()]);

        bool AllLeadersReported(TopicImage topic) => Enumerable.Range(0, topic.Partitions.Count)
            .Select(index => cluster.LeaderOf(topic, index).Leader)
            .All(leader => leader != BrokerId.None && !unavailable.Contains(leader));
    }

    /// <summary>Each group's lag over the topics that a caller may see.</summary>
    public Dictionary<string, TotalLag> ByGroup(Func<string, bool> canSeeTopic) =>
        ByTopic.Where(topic => canSeeTopic(topic.Key)).SelectMany(topic => topic).GroupBy(each => each.Group)
            .Select(group => group.Aggregate((sum, each) => sum.Plus(each)))
            .ToDictionary(sum => sum.Group, sum => new TotalLag(sum.Group, sum.Lag, sum.Status));
}
