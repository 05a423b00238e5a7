using Broker.Model;

namespace Broker.Server.Services;

/// <summary>
/// The <see cref="UnlistedBrokers"/> for which one connection's client no longer waits: a response has omitted them,
/// or they were unlisted before it connected. Thread-safe.
/// </summary>
internal sealed class DroppedBrokers
{
    private volatile BrokerId[] _brokers = [];

    public bool Contains(BrokerId broker) => _brokers.Contains(broker);

    public void OnConnect(BrokerId[] unlisted) => _brokers = unlisted;

    /// <param name="named">The brokers that the response lists even if they are not alive.</param>
    public void OnResponse(BrokerId[] unlisted, IReadOnlySet<BrokerId> named) =>
        _brokers = [.. unlisted.Where(broker => Contains(broker) || !named.Contains(broker))];
}
