using Broker.Model;

namespace Broker.Client.Health;

/// <summary>The connection that one broker dials to another. Replication needs both directions.</summary>
/// <param name="From">The broker that dials.</param>
/// <param name="To">The broker that is dialled.</param>
/// <param name="IsUp">Whether the connection is open, and has carried a response within the last 2.5 seconds.</param>
internal sealed record BrokerLink(BrokerId From, BrokerId To, bool IsUp)
{
    /// <summary>The shortest recent round trip; null if the link is down or has not been measured.</summary>
    public TimeSpan? RoundTrip { get; init; }

    /// <summary>The broker through which requests are relayed while the link is down, if any.</summary>
    public BrokerId? Relay { get; init; }
}
