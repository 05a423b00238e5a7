namespace Broker.Client.Hosting;

/// <summary>
/// Pauses a handler whose calls all fail, and probes with single calls until one succeeds. Meanwhile failures use up no
/// attempts or deliveries. Only retriable exceptions count. Immutable; validated when the host starts.
/// </summary>
public sealed record CircuitBreakerOptions
{
    private Choice<int> _maxProbesPerRecord = new(10);

    /// <summary>
    /// The consecutive failed calls that open the circuit. Unless it is 1, they must involve at least two records. A
    /// record also opens it before it is dead-lettered, if no call has succeeded since it first failed. At least 1;
    /// default 5.
    /// </summary>
    public int FailureThreshold { get; init; } = 5;

    /// <summary>
    /// The pause before the first probe. It doubles with each failed one. Positive and below one day; default 1 s.
    /// </summary>
    public TimeSpan BreakDuration { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>The pause stops doubling here. Positive and below one day; default 10 s.</summary>
    public TimeSpan BreakDurationMax { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// A record that has failed this many probes is retried and dead-lettered as usual, so that it cannot keep the
    /// circuit open. Each probe takes the record that has failed the fewest. At least 1; default 10. With
    /// <see cref="ClientOptions.Defaults"/> 1.4, a handler that has <c>ShouldRetry</c> has no limit by default.
    /// </summary>
    public int MaxProbesPerRecord
    {
        get => _maxProbesPerRecord.Get(this);
        init => _maxProbesPerRecord.Set(this, value);
    }

    /// <summary>A record that still fails after the circuit has closed this often is at fault itself.</summary>
    internal int MaxRecoveriesPerRecord { get; private init; } = int.MaxValue;

    /// <param name="knowsBadRecords">ShouldRetry identifies them, so any other failure is an outage.</param>
    internal CircuitBreakerOptions WithSafeDefaults(bool knowsBadRecords) =>
        knowsBadRecords && !_maxProbesPerRecord.IsExplicit
            ? this with { MaxProbesPerRecord = int.MaxValue, MaxRecoveriesPerRecord = 3 }
            : this;

    internal void Validate(Action<bool, string> require)
    {
        const string Duration = "must be a positive hh:mm:ss below a day";
        require(FailureThreshold > 0, "CircuitBreaker.FailureThreshold must be at least 1");
        require(BreakDuration is { Ticks: > 0, Days: 0 }, $"CircuitBreaker.BreakDuration {Duration}");
        require(BreakDurationMax is { Ticks: > 0, Days: 0 }, $"CircuitBreaker.BreakDurationMax {Duration}");
        require(MaxProbesPerRecord > 0, "CircuitBreaker.MaxProbesPerRecord must be at least 1");
    }
}
