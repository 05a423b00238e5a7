using System.Collections.Immutable;
using Broker.Server.Groups.Consumer.Assignors;

namespace Broker.Server.Groups.Consumer;

/// <summary>Recomputes the target assignment when members, subscriptions or topics have changed.</summary>
internal static class TargetAssignment
{
    /// <param name="group">The group with its current members.</param>
    /// <param name="topics">The cluster's current topics.</param>
    /// <param name="mustShare">Members have joined, left or changed their subscriptions.</param>
    /// <param name="assignors">The permitted assignors, with the default first.</param>
    /// <param name="access">The topics that pattern subscribers may see.</param>
    /// <param name="seen">The cluster's topics when the group's were last computed, or null.</param>
    /// <returns>The same instance if no new assignment is needed.</returns>
    public static ConsumerGroup Share(
        ConsumerGroup group, KnownTopics topics, bool mustShare, IReadOnlyList<string> assignors,
        PatternAccess? access = null, IReadOnlyDictionary<string, TopicShape>? seen = null)
    {
        // With the same subscriptions, a topic that did not match before still does not.
        IEnumerable<string>? candidates = mustShare || seen is null ? null : Candidates(group, topics, seen);
        var matches = new Dictionary<string, IReadOnlyList<string>>();
        Reader[] readers = [.. group.Members.Values.Select(member => ReaderOf(member, topics, candidates, matches))];
        ImmutableSortedDictionary<string, TopicShape> read = ConsumerGroup.NoTopics.AddRange(readers
            .SelectMany(reader => reader.Topics).Distinct()
            .Select(topic => KeyValuePair.Create(topic, topics.Shapes[topic])));
        mustShare |= access?.Restrict(group, readers, topics) == true;
        if (!mustShare && read.SequenceEqual(group.Topics))
            return group;

        IReadOnlyList<PartitionSet> shares = AssignorTable.Find(AssignorOf(group, assignors))!.Assign(readers, topics);
        ImmutableSortedDictionary<string, ConsumerMember>.Builder members = group.Members.ToBuilder();
        int next = 0;
        foreach (ConsumerMember member in group.Members.Values)
        {
            PartitionSet target = shares[next++];
            if (!target.Equals(member.Target))
                members[member.Id] = member with { Target = target };
        }

        int epoch = group.Epoch + 1;
        return group with { Epoch = epoch, TargetEpoch = epoch, Topics = read, Members = members.ToImmutable() };
    }

    /// <summary>The assignor that most members select. A tie goes to the first in the broker's list.</summary>
    public static string AssignorOf(ConsumerGroup group, IReadOnlyList<string> assignors) => assignors.MaxBy(
        name => group.Members.Values.Count(member => member.Subscription.Assignor == name))!;

    // Lazy, so that a group without patterns computes nothing.
    private static IEnumerable<string> Candidates(
        ConsumerGroup group, KnownTopics topics, IReadOnlyDictionary<string, TopicShape> seen)
    {
        foreach (string topic in group.Topics.Keys.Where(topics.Shapes.ContainsKey).Union(topics.ChangedSince(seen)))
            yield return topic;
    }

    private static Reader ReaderOf(
        ConsumerMember member, KnownTopics topics, IEnumerable<string>? candidates,
        Dictionary<string, IReadOnlyList<string>> matches)
    {
        Subscription said = member.Subscription;
        var read = new SortedSet<string>(said.Topics.Where(topics.Shapes.ContainsKey), StringComparer.Ordinal);
        if (said.Pattern is { } pattern)
        {
            if (!matches.TryGetValue(pattern, out IReadOnlyList<string>? matching))
                matches.Add(pattern, matching = topics.Matching(pattern, candidates));
            read.UnionWith(matching);
        }

        return new Reader(said.InstanceId ?? member.Id, said.RackId, read, member.Target);
    }
}
