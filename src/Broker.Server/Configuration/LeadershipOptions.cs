namespace Broker.Server.Configuration;

/// <summary>How leadership returns to each partition's preferred (first) replica.</summary>
public sealed record LeadershipOptions
{
    public required bool IsRebalanced { get; init; }

    /// <summary>
    /// How long the preferred broker must be up, with another one leading, before leadership returns.
    /// </summary>
    public required TimeSpan RebalanceDelay { get; init; }

    /// <summary>The maximum preferred leader transfers per broker per second.</summary>
    public required int RebalanceRate { get; init; }
}
