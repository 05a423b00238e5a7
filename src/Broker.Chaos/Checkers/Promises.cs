namespace Broker.Chaos.Checkers;

/// <summary>What a run's clients and faults allow to expect.</summary>
/// <param name="Unavailability">
/// The longest time for which a key may take nothing; null where faults leave too few brokers to promise any.
/// </param>
/// <param name="Idempotent">Producers are, so that nothing is written twice.</param>
internal sealed record Promises(TimeSpan? Unavailability = null, bool Idempotent = true)
{
    public static Promises Default { get; } = new();

    /// <summary>The longest time for which a kind of operation may fail while a majority is healthy.</summary>
    public TimeSpan? Recovery { get; init; }
}
