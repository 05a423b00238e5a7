using Broker.Model;
using Broker.Server.Groups.Consumer;

namespace Broker.Server.Groups.Streams;

/// <summary>
/// A valid topology applied to the existing topics: its tasks and the partition counts of its internal topics, or the
/// reason why it cannot run. Immutable.
/// </summary>
internal sealed class TopologyLayout
{
    /// <summary>Bounds the memory and time of an assignment, and the size of its records.</summary>
    public const int MaxTasks = 20_000;

    private const int NamesShown = 3;

    private readonly Topology _topology;
    private readonly Dictionary<TopicId, int> _tasks = [];

    public TopologyLayout(Topology topology, IReadOnlyDictionary<string, TopicShape> topics)
    {
        (_topology, Topics) = (topology, topics);
        IReadOnlyList<Subtopology> parts = topology.Subtopologies;
        string[] absent = [.. parts.SelectMany(part => part.Sources).Where(name => CountOf(name) == 0).Distinct()];
        if (absent.Length > 0)
        {
            Problem = new(StreamsStatusCode.MissingSourceTopics, $"Create the missing source topics: {List(absent)}.");
            return;
        }

        if (Plan(out InternalTopic[] planned) is { } mismatch)
        {
            Problem = new(StreamsStatusCode.IncorrectlyPartitionedTopics, mismatch);
            _tasks.Clear();
            return;
        }

        Missing = [.. planned.Where(topic => CountOf(topic.Name) == 0).DistinctBy(topic => topic.Name)];
        if (Missing.Count > 0)
        {
            string names = List([.. Missing.Select(topic => topic.Name)]);
            Problem = new(StreamsStatusCode.MissingInternalTopics, $"Internal topics do not exist yet: {names}.");
        }
    }

    public IReadOnlyDictionary<string, TopicShape> Topics { get; }

    /// <summary>Null if tasks can be assigned.</summary>
    public StreamsStatus? Problem { get; }

    /// <summary>The internal topics to create, with their partition counts.</summary>
    public IReadOnlyList<InternalTopic> Missing { get; } = [];

    /// <summary>Gives each repartition topic without a fixed count the largest input count of its writer.</summary>
    /// <returns>The counts of the source topics, and of the repartition topics that can be derived.</returns>
    public static Dictionary<string, int> DeriveCounts(Topology topology, Func<string, int> sourceCount)
    {
        Dictionary<string, int> counts = [];
        List<Subtopology> open = [.. topology.Subtopologies];
        foreach (InternalTopic topic in open.SelectMany(part => part.RepartitionSources).Where(t => t.Partitions > 0))
            counts[topic.Name] = topic.Partitions;
        foreach (string topic in open.SelectMany(part => part.Sources))
            counts[topic] = sourceCount(topic);

        // One known input is enough, because a foreign-key join forms a cycle.
        while (open.FindIndex(part => part.Inputs.Any(counts.ContainsKey)) is >= 0 and int next)
        {
            int largest = open[next].Inputs.Max(topic => counts.GetValueOrDefault(topic));
            foreach (string sink in open[next].RepartitionSinks)
                counts.TryAdd(sink, largest);
            open.RemoveAt(next);
        }

        return counts;
    }

    /// <summary>About how many active and standby tasks a topology will have, even if it cannot run yet.</summary>
    public static long EstimateTasks(Topology topology, IReadOnlyDictionary<string, TopicShape> topics, int standbys)
    {
        Dictionary<string, int> counts = DeriveCounts(topology, topic => topics.GetValueOrDefault(topic).Partitions);
        return topology.Subtopologies.Sum(part => Math.Clamp(part.Inputs.Max(topic => counts[topic]), 1, MaxTasks)
            * (part.Changelogs.Length > 0 ? 1L + standbys : 1));
    }

    /// <summary>The partitions that a topic has now; 0 if it does not exist.</summary>
    public int CountOf(string topic) => Topics.GetValueOrDefault(topic).Partitions;

    public int TaskCountOf(Subtopology part) => _tasks.GetValueOrDefault(part.Key);

    public bool Contains(PartitionId task) =>
        task.Index >= 0 && task.Index < _tasks.GetValueOrDefault(TaskIds.Active(task).Topic);

    /// <summary>The existing input partitions of some tasks.</summary>
    public IEnumerable<TopicPartition> InputsOf(IEnumerable<PartitionId> tasks) =>
        from task in tasks
        from topic in _topology.Find(task)?.Inputs ?? []
        where task.Index < CountOf(topic)
        select new TopicPartition(topic, task.Index);

    private static string List(string[] items) => string.Join(", ", items.Take(NamesShown))
        + (items.Length > NamesShown ? $" and {items.Length - NamesShown} more" : "");

    private string? Plan(out InternalTopic[] planned)
    {
        planned = [];
        IReadOnlyList<Subtopology> parts = _topology.Subtopologies;
        Dictionary<string, int> counts = DeriveCounts(_topology, CountOf);
        if (Copartition(counts) is { } conflict)
            return conflict;
        foreach (Subtopology part in parts)
            _tasks[part.Key] = part.Inputs.Max(topic => counts[topic]);
        if (_tasks.Values.Sum(count => (long)count) is > MaxTasks and long total)
            return $"The topology has {total} tasks, and the limit is {MaxTasks}. Split it, or use fewer partitions.";

        planned =
        [
            .. parts.SelectMany(part => part.RepartitionSources, (_, t) => t with { Partitions = counts[t.Name] }),
            .. parts.SelectMany(part => part.Changelogs, (part, t) => t with { Partitions = TaskCountOf(part) }),
        ];
        return Array.Find(planned, each => CountOf(each.Name) > 0 && CountOf(each.Name) != each.Partitions) is { } wrong
            ? $"Internal topic '{wrong.Name}' has {CountText.Of(CountOf(wrong.Name), "partition")}, but the topology "
                + $"needs {wrong.Partitions}. Reset the application, or give it a new application.id."
            : null;
    }

    /// <summary>Adjusts the counts of repartition topics to the topics that they are joined with.</summary>
    private string? Copartition(Dictionary<string, int> counts)
    {
        IReadOnlyList<Subtopology> parts = _topology.Subtopologies;
        HashSet<string> adjustable =
            [.. parts.SelectMany(part => part.RepartitionSources).Where(t => t.Partitions == 0).Select(t => t.Name)];

        // With sources of different sizes, the derived count depends on the order of traversal, which differs between
        // Kafka's two protocols. A topic that either has created must keep working. So must a join of repartition
        // topics whose sources have grown.
        HashSet<int> derivable = [.. counts.Values];
        HashSet<string> inJoins = [.. parts.SelectMany(part => part.CopartitionGroups).SelectMany(names => names)];
        foreach (string topic in adjustable.Where(topic => CountOf(topic) > 0))
        {
            if (derivable.Contains(CountOf(topic)) || inJoins.Contains(topic))
                counts[topic] = CountOf(topic);
        }

        foreach (string[] joined in parts.SelectMany(part => part.CopartitionGroups))
        {
            string[] given = [.. joined.Where(topic => !adjustable.Contains(topic)).DistinctBy(topic => counts[topic])];
            if (given.Length > 1)
            {
                return "Joined topics must have the same number of partitions, but "
                    + $"{List([.. given.Select(topic => $"'{topic}' has {counts[topic]}")])}. Repartition one side.";
            }

            int count = (given.Length > 0 ? given : joined).Max(topic => counts[topic]);
            foreach (string topic in joined)
                counts[topic] = count;
            adjustable.ExceptWith(joined);
        }

        return null;
    }
}
