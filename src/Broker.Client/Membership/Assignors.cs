using Broker.Model;

namespace Broker.Client.Membership;

/// <summary>The assignors that the leader of a classic group runs. Pure functions.</summary>
internal static class Assignors
{
    public const string Range = "range";
    public const string CooperativeSticky = "cooperative-sticky";

    /// <summary>Each member's partitions by member id, given the partition count of every subscribed topic.</summary>
    public static Dictionary<string, List<TopicPartition>> Assign(
        string? name, IEnumerable<ClassicMember> members, Dictionary<string, int> counts)
    {
        // Static members keep their place in this order across restarts.
        Share[] shares =
        [
            .. members.OrderBy(member => member.InstanceId is null)
                .ThenBy(member => member.InstanceId ?? member.Id, StringComparer.Ordinal)
                .Select(member => new Share(member, [])),
        ];
        if (name == CooperativeSticky)
            AssignSticky(shares, counts);
        else
            AssignRanges(shares, counts);
        return shares.ToDictionary(share => share.Member.Id, share => share.Partitions);
    }

    private static void AssignRanges(Share[] shares, Dictionary<string, int> counts)
    {
        foreach ((string topic, int count) in counts)
        {
            Share[] subscribers = [.. shares.Where(share => share.Accepts(topic))];
            for (int i = 0, next = 0; i < subscribers.Length; i++)
            {
                int end = next + (count / subscribers.Length) + (i < count % subscribers.Length ? 1 : 0);
                while (next < end)
                    subscribers[i].Partitions.Add(new TopicPartition(topic, next++));
            }
        }
    }

    private static void AssignSticky(Share[] shares, Dictionary<string, int> counts)
    {
        // If two members claim a partition, the later generation owns it.
        Dictionary<TopicPartition, Share> owners = [];
        HashSet<TopicPartition> kept = [];
        foreach (Share share in shares.OrderByDescending(share => share.Member.Generation))
        {
            foreach (TopicPartition owned in share.Member.Owned)
            {
                if (owners.TryAdd(owned, share) && share.Accepts(owned.Topic) && owned.Partition < counts[owned.Topic])
                    share.Partitions.Add(owned);
            }

            kept.UnionWith(share.Partitions);
        }

        foreach ((string topic, int count) in counts.OrderBy(each => shares.Count(share => share.Accepts(each.Key))))
        {
            Share[] subscribers = [.. shares.Where(share => share.Accepts(topic))];
            for (int index = 0; index < count; index++)
            {
                if (!kept.Contains(new(topic, index)))
                    subscribers.MinBy(share => share.Partitions.Count)?.Partitions.Add(new(topic, index));
            }
        }

        while (MoveOne(shares))
        {
            // Each move lowers the sum of the squared sizes, so this ends.
        }

        // A partition that changes owner stays unassigned until the old owner has revoked it (KIP-429).
        foreach (Share share in shares)
            share.Partitions.RemoveAll(partition => owners.GetValueOrDefault(partition, share) != share);
    }

    /// <summary>Moves a partition to a member that has at least two fewer, preferring newly placed ones.</summary>
    private static bool MoveOne(Share[] shares)
    {
        List<Share> bySize = [.. shares.OrderBy(share => share.Partitions.Count)];
        foreach (Share from in Enumerable.Reverse(bySize))
        {
            foreach (Share to in bySize.TakeWhile(share => share.Partitions.Count + 1 < from.Partitions.Count))
            {
                if (from.Partitions.FindLastIndex(partition => to.Accepts(partition.Topic)) is >= 0 and int index)
                {
                    to.Partitions.Add(from.Partitions[index]);
                    from.Partitions.RemoveAt(index);
                    return true;
                }
            }
        }

        return false;
    }

    private sealed record Share(ClassicMember Member, List<TopicPartition> Partitions)
    {
        public bool Accepts(string topic) => Member.Topics.Contains(topic);
    }
}
