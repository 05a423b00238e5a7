namespace Broker.Client.Handling;

/// <summary>The values of a hosted handler's <c>CircuitBreakerOptions</c>, which documents them.</summary>
internal sealed record BreakerSettings(int FailureThreshold, TimeSpan Pause, TimeSpan MaxPause, int MaxProbesPerRecord)
{
    public static BreakerSettings Default { get; } =
        new(5, TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(10), int.MaxValue);

    /// <summary>The default of the longest backoff, which is also the longest wait before a last attempt.</summary>
    public static TimeSpan MaxBackoff { get; } = TimeSpan.FromMinutes(1);
}
