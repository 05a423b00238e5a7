namespace Broker.Server.Routing;

/// <summary>The records that a durable subscription wants. Its consumers apply the filter themselves.</summary>
/// <param name="Id">Equal for equal filters.</param>
/// <param name="Selector">A record that does not match it expires without becoming a dead letter.</param>
internal sealed record SubscriptionFilter(string Id, string? Selector);
