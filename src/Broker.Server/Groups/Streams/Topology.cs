using Broker.Model;
using Broker.Server.Groups.Consumer;

namespace Broker.Server.Groups.Streams;

/// <summary>The topics of a Kafka Streams application, as its members declare them. Immutable.</summary>
internal sealed class Topology
{
    private readonly Dictionary<TopicId, Subtopology> _byKey;
    private readonly ILookup<string, Subtopology> _byInput;
    private TopologyLayout? _layout;

    public Topology(int epoch, IEnumerable<Subtopology> subtopologies)
    {
        Epoch = epoch;
        Subtopologies = [.. subtopologies.OrderBy(part => part.Id.Length).ThenBy(p => p.Id, StringComparer.Ordinal)];
        _byKey = Subtopologies.DistinctBy(part => part.Key).ToDictionary(part => part.Key);
        _byInput = Subtopologies.SelectMany(part => part.Inputs, (part, topic) => (part, topic))
            .ToLookup(each => each.topic, each => each.part);
    }

    public int Epoch { get; }

    /// <summary>In the order of their ids, which Kafka Streams numbers from the sources on.</summary>
    public IReadOnlyList<Subtopology> Subtopologies { get; }

    /// <summary>The stored form. It does not depend on the order in which a member lists the parts.</summary>
    public byte[] Encoded => field ??= TopologyCodec.Encode(this);

    public IEnumerable<string> TopicNames => Subtopologies
        .SelectMany(part => part.Inputs.Concat(part.RepartitionSinks).Concat(part.Changelogs.Select(each => each.Name)))
        .Distinct();

    public static bool AreEqual(Topology? one, Topology? other) =>
        one == other || (one is not null && other is not null && one.Encoded.AsSpan().SequenceEqual(other.Encoded));

    public Subtopology? Find(PartitionId task) => _byKey.GetValueOrDefault(TaskIds.Active(task).Topic);

    public IEnumerable<Subtopology> ReadersOf(string topic) => _byInput[topic];

    /// <summary>The partitions of the active or the standby tasks in a set, by subtopology id.</summary>
    public IEnumerable<IGrouping<string, int>> Tasks(PartitionSet tasks, bool active) => tasks
        .Where(task => TaskIds.IsActive(task) == active && Find(task) is not null)
        .GroupBy(task => Find(task)!.Id, task => task.Index)
        .OrderBy(each => each.Key, StringComparer.Ordinal);

    /// <summary>Caches the last result, because every heartbeat needs it. Thread-safe.</summary>
    public TopologyLayout LayoutFor(IReadOnlyDictionary<string, TopicShape> topics) =>
        _layout is { } last && ReferenceEquals(last.Topics, topics) ? last : _layout = new TopologyLayout(this, topics);
}

/// <summary>A part of a topology that has one task per input partition. All lists are sorted.</summary>
/// <param name="CopartitionGroups">Sets of input topics that must have the same number of partitions.</param>
internal sealed record Subtopology(
    string Id,
    string[] Sources,
    InternalTopic[] RepartitionSources,
    string[] RepartitionSinks,
    InternalTopic[] Changelogs,
    string[][] CopartitionGroups)
{
    public TopicId Key { get; } = TaskIds.KeyOf(Id);

    public IEnumerable<string> Inputs => Sources.Concat(RepartitionSources.Select(topic => topic.Name));

    public IEnumerable<InternalTopic> InternalTopics => RepartitionSources.Concat(Changelogs);
}

/// <summary>A repartition or changelog topic. Zero leaves a number to the broker.</summary>
internal sealed record InternalTopic(
    string Name, int Partitions, short ReplicationFactor, (string Key, string Value)[] Configs);
