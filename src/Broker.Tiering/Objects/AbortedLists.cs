using Broker.Server.Partitions.Transactions;

namespace Broker.Tiering.Objects;

/// <summary>Joins the aborted transactions of several objects.</summary>
internal static class AbortedLists
{
    /// <summary>
    /// One entry for each marker, with the earliest start, in the order of the markers. An object that was built
    /// without the index starts a transaction at its first batch in that object. librdkafka removes one entry at each
    /// abort marker, so a second one would make it skip the producer's committed records.
    /// </summary>
    public static List<AbortedTransaction> Join(IEnumerable<AbortedTransaction> listed) =>
        [.. listed.OrderBy(each => each.Last).ThenBy(each => each.First).DistinctBy(each => each.Last)];
}
