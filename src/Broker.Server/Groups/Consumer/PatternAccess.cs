using Broker.Model;
using Broker.Server.Groups.Consumer.Assignors;

namespace Broker.Server.Groups.Consumer;

/// <summary>The topics that the sender of a heartbeat may describe.</summary>
/// <param name="Caller">Equal for heartbeats of the same login and address.</param>
/// <param name="Acls">The same instance until the ACLs change.</param>
/// <param name="CanSee">Applies the current ACLs to a topic name.</param>
internal sealed record TopicAccess(object Caller, object Acls, Func<string, bool> CanSee);

/// <summary>
/// Assigns the matches of a pattern to the members that may see them. A topic that no member is known to see is
/// assigned as usual, and left out of the responses. So nothing needs storing: a new coordinator changes no assignment
/// while it learns from the heartbeats. Not thread-safe.
/// </summary>
internal sealed class PatternAccess(Sessions sessions)
{
    private readonly Dictionary<string, TopicAccess> _members = [];
    private object? _acls;

    /// <summary>Returns whether the target assignment must be checked again.</summary>
    public bool Update(ConsumerGroup group, IEnumerable<HeartbeatArgs> heartbeats)
    {
        foreach (string gone in _members.Keys.Where(id => PatternOf(id) is null))
            _members.Remove(gone);

        bool hasChanged = false;
        foreach (HeartbeatArgs each in heartbeats)
        {
            if (each.Access is not { } access || (each.Pattern ?? PatternOf(each.MemberId)) is null or "")
                continue;
            hasChanged |= !ReferenceEquals(access.Acls, _acls)
                || !access.Caller.Equals(_members.GetValueOrDefault(each.MemberId)?.Caller);
            (_members[each.MemberId], _acls) = (access, access.Acls);
        }

        return hasChanged;

        string? PatternOf(string id) => group.Members.GetValueOrDefault(id)?.Subscription.Pattern;
    }

    /// <summary>Removes from each reader the topics that only other members can see.</summary>
    /// <param name="readers">In the order of the group's members.</param>
    /// <returns>Whether a member's target assignment has such a topic.</returns>
    public bool Restrict(ConsumerGroup group, Reader[] readers, KnownTopics topics)
    {
        if (_members.Count == 0)
            return false;
        HashSet<string> readable = [];
        List<(int Index, string[] Topics)> hidden = [];
        foreach ((int index, ConsumerMember member) in group.Members.Values.Index())
        {
            ILookup<bool, string>? visible = _members.TryGetValue(member.Id, out TopicAccess? access)
                ? readers[index].Topics.ToLookup(access.CanSee)
                : null;
            readable.UnionWith(visible?[true] ?? member.Subscription.Topics);
            if (visible?.Contains(false) == true)
                hidden.Add((index, [.. visible[false]]));
        }

        bool isMisassigned = false;
        foreach ((int index, string[] names) in hidden)
        {
            string[] removed = Array.FindAll(names, readable.Contains);
            HashSet<TopicId> ids = [.. removed.Select(name => topics.Shapes[name].Id)];
            isMisassigned |= readers[index].Had.Any(each => ids.Contains(each.Topic));
            SortedSet<string> kept = new(readers[index].Topics.Except(removed), StringComparer.Ordinal);
            readers[index] = readers[index] with { Topics = kept };
        }

        return isMisassigned;
    }

    /// <summary>
    /// The most that a member can own if its heartbeat omits that; null for all that it is assigned. A client never
    /// confirms the revocation of a partition that it has not received.
    /// </summary>
    public PartitionSet? MayOwn(ConsumerGroup group, ConsumerMember member)
    {
        if (member.IsSettledIn(group.TargetEpoch) || !_members.TryGetValue(member.Id, out TopicAccess? access)
            || sessions.OwnedBy(member.Id) is not { } reported)
        {
            return null;
        }

        HashSet<TopicId> hidden = [.. group.Topics.Where(at => !access.CanSee(at.Key)).Select(at => at.Value.Id)];
        return member.Current.Assigned.With(member.Current.Revoking)
            .Where(each => !hidden.Contains(each.Topic) || reported.Contains(each));
    }
}
