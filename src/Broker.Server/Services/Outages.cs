using Broker.Metadata;
using Broker.Model;

namespace Broker.Server.Services;

/// <summary>
/// A set of fenced brokers. A broker leaves it when it is unfenced or restarted, even if it is then fenced again:
/// each of these replaces its registration in the image.
/// </summary>
internal sealed class Outages(IEnumerable<BrokerId> brokers, ClusterImage image)
{
    private readonly BrokerRegistration[] _registrations =
        [.. brokers.Select(broker => image.Brokers.GetValueOrDefault(broker)).OfType<BrokerRegistration>()];

    public static Outages None { get; } = new([], ClusterImage.Empty);

    public bool Contains(BrokerId broker, ClusterImage current) =>
        _registrations.Contains(current.Brokers.GetValueOrDefault(broker), ReferenceEqualityComparer.Instance);
}
