using Broker.Model;

namespace Broker.Client.Features;

/// <summary>The range of feature levels that a broker supports.</summary>
/// <param name="Broker">The broker's id.</param>
/// <param name="Oldest">The minimum level, or null if the broker does not report it.</param>
/// <param name="Newest">The maximum level, or null if the broker does not report it.</param>
internal sealed record BrokerLevels(BrokerId Broker, int? Oldest, int? Newest);
