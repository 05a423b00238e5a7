namespace Broker.Metadata;

/// <summary>
/// Varies the second replica among the partitions of each preferred leader. It leads while the first one is drained.
/// </summary>
internal static class FollowerOrder
{
    public static void Arrange(List<BrokerLoad[]> partitions)
    {
        foreach (BrokerLoad[] replicas in partitions.Where(replicas => replicas.Length > 1))
        {
            int[] seconds = replicas[0].Seconds;
            BrokerLoad second = replicas.Skip(1).MinBy(follower => (follower.Standing, seconds[follower.Index]))!;
            int at = Array.IndexOf(replicas, second);
            (replicas[1], replicas[at]) = (second, replicas[1]);
            seconds[second.Index]++;
        }
    }
}
