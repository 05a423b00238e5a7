using Broker.Model;

namespace Broker.Protocol.Admin.Health;

/// <param name="Brokers">The brokers that would be stopped together.</param>
/// <param name="Unreachable">As in <see cref="HealthRequest"/>. They count as down.</param>
internal sealed record CanStopRequest(
    IReadOnlyList<BrokerId> Brokers, IReadOnlyDictionary<int, string>? Unreachable = null);
