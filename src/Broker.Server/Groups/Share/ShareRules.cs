using System.Collections.Immutable;
using Broker.Model;
using Broker.Protocol;
using Broker.Server.Groups.Consumer;

namespace Broker.Server.Groups.Share;

/// <summary>
/// The membership changes of a share group, as pure functions. With <c>assignsAll</c>, each member gets all partitions
/// of its topics, because any of them may become the single active consumer.
/// </summary>
internal static class ShareRules
{
    public static ShareResult Heartbeat(
        ShareGroup group, ShareHeartbeat request, KnownTopics topics, int maxSize, bool assignsAll = false)
    {
        string id = request.MemberId;
        if (Reject(group, request, maxSize) is { } rejection)
            return rejection;
        if (request.Epoch == ShareHeartbeat.LeaveEpoch)
            return new(Remove(group, [id], topics, assignsAll));

        ShareMember? old = group.Members.GetValueOrDefault(id);
        bool resubscribes = old is null || (request.Topics is not null && !old.Topics.SetEquals(request.Topics));
        ImmutableSortedSet<string> subscribed = resubscribes ? ShareGroup.NoTopics.Union(request.Topics!) : old!.Topics;
        var member = new ShareMember(request.ClientId, request.ClientHost, request.RackId ?? old?.RackId, subscribed);
        group = group with { Members = group.Members.SetItem(id, member) };
        if (old is null)
            group = group with { Assignments = group.Assignments.SetItem(id, new(0, 0, PartitionSet.Empty)) };
        if (resubscribes)
            group = Assign(group, topics, assignsAll);

        ShareAssignment assignment = group.Assignments[id];
        if (assignment.Epoch != group.Epoch)
            assignment = assignment with { Epoch = group.Epoch, PreviousEpoch = assignment.Epoch };
        return new(group with { Assignments = group.Assignments.SetItem(id, assignment) });
    }

    public static ShareGroup Remove(
        ShareGroup group, IReadOnlyList<string> members, KnownTopics topics, bool assignsAll)
    {
        ShareGroup rest = group with
        {
            Members = group.Members.RemoveRange(members),
            Assignments = group.Assignments.RemoveRange(members),
        };
        return Assign(rest, topics, assignsAll);
    }

    /// <summary>Rebalances if a subscribed topic was created, deleted or given more partitions.</summary>
    public static ShareGroup Refresh(ShareGroup group, KnownTopics topics, bool assignsAll = false)
    {
        IEnumerable<PartitionId> subscribed = Subscribed(group, topics).Select(name => topics.Shapes[name])
            .SelectMany(topic => Enumerable.Range(0, topic.Partitions).Select(i => new PartitionId(topic.Id, i)));
        return subscribed.ToHashSet().SetEquals(group.Assignments.Values.SelectMany(each => each.Partitions))
            ? group
            : Assign(group, topics, assignsAll);
    }

    /// <summary>Applies the group's current mode of assignment.</summary>
    public static ShareGroup Reassign(ShareGroup group, KnownTopics topics, bool assignsAll)
    {
        if (group.Members.IsEmpty)
            return group;
        ShareGroup assigned = Assign(group, topics, assignsAll);
        return assigned.Assignments.Values.SequenceEqual(group.Assignments.Values) ? group : assigned;
    }

    /// <summary>Brings <see cref="ShareGroup.InitialTopics"/> in line with a change of the group's topics.</summary>
    public static ShareGroup TrackTopics(ShareGroup before, ShareGroup after, KnownTopics topics) =>
        before.Topics == after.Topics ? after : after with
        {
            InitialTopics = before.InitialTopics.RemoveRange(before.Topics.Except(after.Topics)).SetItems(
                from name in after.Topics.Except(before.Topics)
                select KeyValuePair.Create(name, topics.Shapes.GetValueOrDefault(name))),
        };

    public static ShareResult RequireEmpty(ShareGroup group) => group switch
    {
        { Exists: false } => ShareResult.NotFound(group.Id),
        { Members.IsEmpty: false } =>
            new(group, ErrorCode.NonEmptyGroup, $"Share group '{group.Id}' has members; stop its consumers first."),
        _ => new(group),
    };

    private static ShareResult? Reject(ShareGroup group, ShareHeartbeat request, int maxSize)
    {
        ShareAssignment? known = group.Assignments.GetValueOrDefault(request.MemberId);
        if (request.Epoch == ShareHeartbeat.JoinEpoch)
        {
            return known is null && group.Members.Count >= maxSize
                ? new(group, ErrorCode.GroupMaxSizeReached, $"The group has reached group.share.max.size ({maxSize}).")
                : null;
        }

        if (!group.Exists)
            return ShareResult.NotFound(group.Id);
        if (known is null)
            return new(group, ErrorCode.UnknownMemberId, "The member has left or timed out; rejoin with epoch 0.");
        return request.Epoch == ShareHeartbeat.LeaveEpoch || request.Epoch == known.Epoch
            || request.Epoch == known.PreviousEpoch
            ? null
            : new(group, ErrorCode.FencedMemberEpoch, $"The member's epoch is {known.Epoch}; rejoin with epoch 0.");
    }

    private static string[] Subscribed(ShareGroup group, KnownTopics topics) =>
        [.. group.Members.Values.SelectMany(member => member.Topics).Distinct().Where(topics.Shapes.ContainsKey)];

    /// <summary>Starts a new epoch.</summary>
    private static ShareGroup Assign(ShareGroup group, KnownTopics topics, bool assignsAll)
    {
        ILookup<(string, TopicId), int> previous = group.Assignments
            .SelectMany(each => each.Value.Partitions, (each, partition) => (each.Key, partition))
            .ToLookup(each => (each.Key, each.partition.Topic), each => each.partition.Index);
        var assigned = group.Members.Keys.ToDictionary(id => id, _ => new List<PartitionId>());
        string[] subscribed = Subscribed(group, topics);
        foreach (string name in subscribed)
        {
            TopicShape topic = topics.Shapes[name];
            string[] ids = [.. group.Members.Where(each => each.Value.Topics.Contains(name)).Select(each => each.Key)];
            int[][] held = [.. ids.Select(id => previous[(id, topic.Id)].ToArray())];
            IEnumerable<(int, int)> pairs = assignsAll
                ? ids.SelectMany((_, member) => Enumerable.Range(0, topic.Partitions).Select(each => (member, each)))
                : ShareAssignor.Assign(topic.Partitions, held);
            foreach ((int member, int partition) in pairs)
                assigned[ids[member]].Add(new PartitionId(topic.Id, partition));
        }

        return group.Using(subscribed) with
        {
            Epoch = group.Epoch + 1,
            Assignments = group.Assignments.SetItems(group.Assignments.Select(each => KeyValuePair.Create(
                each.Key, each.Value with { Partitions = PartitionSet.Of(assigned[each.Key]) }))),
        };
    }
}
