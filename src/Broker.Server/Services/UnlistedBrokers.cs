using Broker.Model;
using Broker.Server.Controller;

namespace Broker.Server.Services;

/// <summary>
/// From 2.10 on, librdkafka destroys its connection to a broker that a Metadata response omits, and does not repeat the
/// Metadata requests in flight there. During a network partition, clients are connected to such brokers.
/// </summary>
internal static class UnlistedBrokers
{
    /// <summary>
    /// Each new connection requests only the broker list. Meanwhile, a consumer may request its topics from an
    /// isolated broker, and without that response it does not join its group. So the first response waits.
    /// </summary>
    public static readonly TimeSpan Delay = TimeSpan.FromMilliseconds(200);

    /// <summary>The Metadata version of librdkafka 2.10, and of some earlier releases.</summary>
    private const short FirstAffectedVersion = 12;

    /// <summary>The brokers that may be running, and that this client would drop. None for other clients.</summary>
    public static BrokerId[] Find(IClusterView cluster, string? software, short version) =>
        version >= FirstAffectedVersion && software is not null && IsLibrdkafka(software) ? Find(cluster) : [];

    /// <summary>The brokers that Metadata responses omit, and that are not known to have stopped.</summary>
    public static BrokerId[] Find(IClusterView cluster) =>
    [
        .. cluster.Image.Brokers.Values
            .Where(each => !cluster.WasAliveLately(each.Id) && cluster.MayBeRunning(each)).Select(each => each.Id),
    ];

    public static bool IsLibrdkafka(string software) => software.Contains("rdkafka", StringComparison.Ordinal)
        || software.StartsWith("confluent-kafka", StringComparison.Ordinal);
}
