using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Model;

namespace Broker.Tiering.Sites;

/// <summary>A broker's state from before a switch was requested, against which it proves the switch lossless.</summary>
/// <param name="Truncations">How often its logs had dropped records.</param>
internal sealed record SwitchBaseline(ImmutableSortedDictionary<BrokerId, BrokerRegistration> Brokers, long Truncations)
{
    /// <summary>Before the broker has metadata or replicas.</summary>
    public static readonly SwitchBaseline AtStart =
        new(ImmutableSortedDictionary<BrokerId, BrokerRegistration>.Empty, 0);
}
