using Broker.Metadata;
using Broker.Model;

namespace Broker.Server.Services;

/// <summary>
/// The <see cref="UnlistedBrokers"/> for which one connection's client no longer waits: a response has omitted them,
/// or they were unlisted before it connected. Thread-safe.
/// </summary>
internal sealed class DroppedBrokers
{
    private volatile Outages _outages = Outages.None;

    public bool Contains(BrokerId broker, ClusterImage image) => _outages.Contains(broker, image);

    public void OnConnect(BrokerId[] unlisted, ClusterImage image) => _outages = new Outages(unlisted, image);

    /// <param name="named">The brokers that the response lists even if they are not alive.</param>
    public void OnResponse(BrokerId[] unlisted, IReadOnlySet<BrokerId> named, ClusterImage image) =>
        _outages = unlisted.Length == 0
            ? Outages.None
            : new Outages(unlisted.Where(broker => Contains(broker, image) || !named.Contains(broker)), image);
}
