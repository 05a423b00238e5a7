using Broker.Model;
using Broker.Protocol;
using Broker.Server.Services;

namespace Broker.Server.Admin.Restoring;

/// <summary>Checks that restored topics fit on the disks, if their replicas are spread evenly. Pure.</summary>
internal static class RestoreSpace
{
    /// <summary>Returns a warning if the topics fit only on some of the brokers.</summary>
    /// <param name="topics">The size of each partition, and the replication factor.</param>
    /// <param name="free">For each broker that can get replicas; null if it is unknown.</param>
    /// <exception cref="AdminException">They do not fit.</exception>
    public static string? Check(
        IReadOnlyList<(long[] Partitions, int Factor)> topics, IReadOnlyDictionary<BrokerId, long?> free)
    {
        if (topics.Count == 0 || free.Count == 0)
            return null;

        // A broker may get the largest partitions.
        long needed = topics.Sum(topic => topic.Partitions.OrderDescending()
            .Take(((topic.Partitions.Length * topic.Factor) + free.Count - 1) / free.Count).Sum());
        needed += needed / 10;
        if (free.Where(each => each.Value < needed).OrderBy(each => each.Value).ToArray() is not [var least, ..] full)
            return free.Values.Contains(null) ? "Not all brokers have reported their free disk space." : null;

        string shortage = $"The restore needs up to {ByteText.Of(needed)} on a broker, but broker {least.Key} has "
            + $"{ByteText.Of(least.Value!.Value)} free.";
        return topics.Max(topic => topic.Partitions.Length * topic.Factor) <= free.Count - full.Length
            ? $"{shortage} Move any replica that it gets."
            : throw new AdminException(
                ErrorCode.PolicyViolation,
                $"{shortage} Free disk space, lower the replication factor, or set remote.storage.enable=true.");
    }
}
