using System.Collections.Immutable;
using Broker.Server.Groups.Consumer;
using Broker.Server.Groups.Log;

namespace Broker.Server.Groups.Share;

/// <summary>A share group's record in __consumer_offsets. Records with different keys apply in any order.</summary>
internal abstract record ShareRecord(string Group) : GroupRecord(Group)
{
    /// <summary>The records that turn one state of a group into another.</summary>
    public static IEnumerable<ShareRecord> Between(ShareGroup before, ShareGroup after)
    {
        if (before.Epoch != after.Epoch || !before.Topics.SetEquals(after.Topics)
            || Changed(before.InitialTopics, after.InitialTopics).Any())
            yield return new OfGroup(after.Id, after.Epoch, after.Topics) { InitialTopics = after.InitialTopics };
        foreach (string id in Changed(before.Members, after.Members))
            yield return new OfMember(after.Id, id, after.Members.GetValueOrDefault(id));
        foreach (string id in Changed(before.Assignments, after.Assignments))
            yield return new OfAssignment(after.Id, id, after.Assignments.GetValueOrDefault(id));
    }

    public abstract ShareGroup ApplyTo(ShareGroup group);

    private static IEnumerable<string> Changed<T>(
        ImmutableSortedDictionary<string, T> before, ImmutableSortedDictionary<string, T> after) => before == after
        ? []
        : before.Keys.Union(after.Keys).Where(id => !Equals(before.GetValueOrDefault(id), after.GetValueOrDefault(id)));

    /// <param name="Epoch">0 in a tombstone.</param>
    internal sealed record OfGroup(string Group, int Epoch, ImmutableSortedSet<string> Topics) : ShareRecord(Group)
    {
        public ImmutableSortedDictionary<string, TopicShape> InitialTopics { get; init; } = ConsumerGroup.NoTopics;

        public override ShareGroup ApplyTo(ShareGroup group) =>
            group with { Epoch = Epoch, Topics = Topics, InitialTopics = InitialTopics };
    }

    internal sealed record OfMember(string Group, string Id, ShareMember? Value) : ShareRecord(Group)
    {
        public override ShareGroup ApplyTo(ShareGroup group) =>
            group with { Members = Value is null ? group.Members.Remove(Id) : group.Members.SetItem(Id, Value) };
    }

    internal sealed record OfAssignment(string Group, string Id, ShareAssignment? Value) : ShareRecord(Group)
    {
        public override ShareGroup ApplyTo(ShareGroup group) => group with
        {
            Assignments = Value is null ? group.Assignments.Remove(Id) : group.Assignments.SetItem(Id, Value),
        };
    }
}
