using Broker.Protocol;
using Request = Broker.Protocol.Messages.StreamsGroupHeartbeatRequest;

namespace Broker.Server.Groups.Streams;

/// <summary>Converts a topology from and to version 0 of its wire format, which is also its stored form.</summary>
internal static class TopologyCodec
{
    public static Topology Read(Request.GroupTopology message) =>
        new(message.Epoch, message.Subtopologies.Select(Read));

    public static Request.GroupTopology MessageOf(Topology topology)
    {
        var message = new Request.GroupTopology { Epoch = topology.Epoch };
        foreach (Subtopology part in topology.Subtopologies)
        {
            Request.Subtopology entry = message.Subtopologies.Add();
            entry.SubtopologyId = part.Id;
            entry.SourceTopics.AddRange(part.Sources);
            entry.RepartitionSinkTopics.AddRange(part.RepartitionSinks);
            Write(part.RepartitionSources, entry.RepartitionSourceTopics);
            Write(part.Changelogs, entry.StateChangelogTopics);
            string[] repartitions = Array.ConvertAll(part.RepartitionSources, topic => topic.Name);
            foreach (string[] names in part.CopartitionGroups)
            {
                Request.CopartitionGroup copartitioned = entry.CopartitionGroups.Add();
                copartitioned.SourceTopics.AddRange(IndexesOf(names, part.Sources));
                copartitioned.RepartitionSourceTopics.AddRange(IndexesOf(names, repartitions));
            }
        }

        return message;
    }

    public static byte[] Encode(Topology topology)
    {
        using var writer = new ProtocolWriter();
        MessageOf(topology).Write(writer, 0);
        return writer.ToArray();
    }

    private static Subtopology Read(Request.Subtopology part) => new(
        part.SubtopologyId,
        Sorted(part.SourceTopics),
        Read(part.RepartitionSourceTopics),
        Sorted(part.RepartitionSinkTopics),
        Read(part.StateChangelogTopics),
        [
            .. part.CopartitionGroups
                .Select(each => Sorted(At(each.SourceTopics, part.SourceTopics)
                    .Concat(At(each.RepartitionSourceTopics, part.RepartitionSourceTopics).Select(one => one.Name))))
                .Where(names => names.Length > 0)
                .OrderBy(names => names[0], StringComparer.Ordinal),
        ]);

    private static InternalTopic[] Read(IEnumerable<Request.TopicInfo> topics) =>
    [
        .. from topic in topics.OrderBy(each => each.Name, StringComparer.Ordinal)
           let configs = topic.TopicConfigs.OrderBy(each => each.Key, StringComparer.Ordinal)
           select new InternalTopic(
               topic.Name, topic.Partitions, topic.ReplicationFactor, [.. configs.Select(one => (one.Key, one.Value))]),
    ];

    private static void Write(InternalTopic[] topics, RecycledList<Request.TopicInfo> into)
    {
        foreach (InternalTopic topic in topics)
        {
            Request.TopicInfo entry = into.Add();
            (entry.Name, entry.Partitions, entry.ReplicationFactor, _) = topic;
            foreach ((string key, string value) in topic.Configs)
                entry.TopicConfigs.Add(new() { Key = key, Value = value });
        }
    }

    private static string[] Sorted(IEnumerable<string> names) => [.. names.Distinct().Order(StringComparer.Ordinal)];

    // A request with an index out of range is refused, but only after its topics have been authorized.
    private static IEnumerable<T> At<T>(List<short> indexes, IReadOnlyList<T> items) =>
        indexes.Where(index => index >= 0 && index < items.Count).Select(index => items[index]);

    private static IEnumerable<short> IndexesOf(string[] names, string[] sorted) =>
        from name in names
        let index = Array.BinarySearch(sorted, name, StringComparer.Ordinal)
        where index >= 0
        select (short)index;
}
