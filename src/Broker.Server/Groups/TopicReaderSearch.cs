using System.Text.Json.Serialization;
using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Replication;
using Broker.Server.Controller;
using Broker.Server.Queues;
using Broker.Server.Timing;

namespace Broker.Server.Groups;

/// <summary>Collects the readers of some topics from all group coordinators, and serves other brokers' calls.</summary>
internal sealed class TopicReaderSearch(
    IClusterView cluster, PeerMesh mesh, GroupCoordinators groups, TimeProvider time) : ITopicReaders
{
    public static readonly PeerCall<Dictionary<string, int>, ReadersReport> Call = new(
        PeerMethods.TopicReaders,
        PeerCodec.Json(ReadersJson.Default.DictionaryStringInt32),
        PeerCodec.Json(ReadersJson.Default.ReadersReport));

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    public void Serve() => mesh.Serve(Call, async (_, topics, _) =>
    {
        // The scan visits every group, which is too slow for the connection's thread.
        await Task.Yield();
        return FindLocally(topics);
    });

    public async Task<Dictionary<string, TopicReaders>?> FindAsync(
        Dictionary<string, int> topics, CancellationToken token)
    {
        if (cluster.Image.FindTopic(InternalTopics.ConsumerOffsets) is not { } offsets)
            return null;

        ReadersReport all = FindLocally(topics);
        IEnumerable<BrokerId> leaders =
            Enumerable.Range(0, offsets.Partitions.Count).Select(index => cluster.LeaderOf(offsets, index).Leader);
        foreach (BrokerId leader in leaders.Except([cluster.Self, BrokerId.None]))
        {
            if ((await mesh.SendAsync(leader, Call, topics, Timeout, token)).Value is not { } report)
                return null;
            all.Coordinators.UnionWith(report.Coordinators);
            foreach ((string topic, TopicReaders readers) in report.Topics)
                all.Topics[topic].Add(readers);
        }

        return all.Coordinators.Count == offsets.Partitions.Count ? all.Topics : null;
    }

    public async Task<Dictionary<string, TopicReaders>?> FindAsync(
        IEnumerable<TopicImage> topics, TimeSpan timeout, CancellationToken token)
    {
        var counts = topics.DistinctBy(at => at.Name).ToDictionary(at => at.Name, at => at.Partitions.Count);
        return counts.Count == 0 || cluster.Image.FindTopic(InternalTopics.ConsumerOffsets) is null
            ? counts.ToDictionary(each => each.Key, each => TopicReaders.None(each.Value))
            : await new Retries(time, timeout, token).RunAsync(() => FindAsync(counts, token), found => found is null);
    }

    private ReadersReport FindLocally(Dictionary<string, int> topics)
    {
        ReadersReport report = new([], topics.ToDictionary(each => each.Key, each => TopicReaders.None(each.Value)));
        foreach (GroupCoordinator coordinator in groups.All())
        {
            (ErrorCode error, var (commits, shares, generated)) =
                coordinator.Look(view => (view.Commits(), view.SharedTopics(), view.StreamsTopics(topics.Keys)));
            if (error != ErrorCode.None)
                continue;

            report.Coordinators.Add(coordinator.Id.Index);
            foreach ((string group, string topic) in shares)
                report.Topics.GetValueOrDefault(topic)?.ShareGroups.Add(group);
            foreach ((string group, string topic) in generated)
                report.Topics.GetValueOrDefault(topic)?.Generator = group;
            foreach (var ofGroup in commits.Where(each => topics.ContainsKey(each.Partition.Topic))
                .GroupBy(each => (each.Group, each.Partition.Topic)))
            {
                // A group that reads the topic has yet to read a partition in which it has no offset.
                long[] offsets = new long[topics[ofGroup.Key.Topic]];
                foreach (var commit in ofGroup.Where(each => (uint)each.Partition.Partition < offsets.Length))
                    offsets[commit.Partition.Partition] = commit.Offset;
                report.Topics[ofGroup.Key.Topic].Add(
                    new(offsets, []) { Offsets = new() { [ofGroup.Key.Group] = offsets } });
            }
        }

        return report;
    }
}

/// <param name="Coordinators">The partitions of __consumer_offsets that the report covers.</param>
internal sealed record ReadersReport(HashSet<int> Coordinators, Dictionary<string, TopicReaders> Topics);

[JsonSerializable(typeof(Dictionary<string, int>))]
[JsonSerializable(typeof(ReadersReport))]
internal sealed partial class ReadersJson : JsonSerializerContext;
