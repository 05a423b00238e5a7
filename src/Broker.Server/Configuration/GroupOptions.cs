using Broker.Server.Groups.Consumer;

namespace Broker.Server.Configuration;

/// <summary>The limits and timeouts of consumer groups.</summary>
public sealed record GroupOptions
{
    /// <summary>How long an empty group waits for more members after the first.</summary>
    public required TimeSpan InitialRebalanceDelay { get; init; }

    public required TimeSpan MinSessionTimeout { get; init; }

    public required TimeSpan MaxSessionTimeout { get; init; }

    /// <summary>The maximum number of members in a classic group.</summary>
    public required int MaxSize { get; init; }

    /// <summary>The options of groups that use the consumer protocol (KIP-848).</summary>
    public required ConsumerGroupOptions Consumers { get; init; }

    internal ShareGroupOptions Share { get; init; } = new();

    internal StreamsGroupOptions Streams { get; init; } = new();
}
