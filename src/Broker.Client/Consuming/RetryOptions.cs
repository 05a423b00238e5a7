namespace Broker.Client;

/// <summary>How <see cref="ConsumerCallbacks"/> retries a callback that throws. Immutable.</summary>
public sealed record RetryOptions
{
    /// <summary>Calls for one record before its exception is thrown; at least 1. Default 10.</summary>
    public int MaxAttempts { get; init; } = 10;

    /// <summary>The pause before the first retry. It doubles with each one, with jitter. Default 200 ms.</summary>
    public TimeSpan RetryBackoff { get; init; } = TimeSpan.FromMilliseconds(200);

    /// <summary>The longest pause. Default 5 s.</summary>
    public TimeSpan RetryBackoffMax { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>Returns false for an exception that is thrown at once. Default: retry all.</summary>
    public Func<Exception, bool>? ShouldRetry { get; init; }

    internal TimeSpan PauseAfter(int attempt) => TimeSpan.FromSeconds(Math.Min(
        RetryBackoff.TotalSeconds * Math.Pow(2, attempt - 1) * (1 + (Random.Shared.NextDouble() / 5)),
        Math.Max(RetryBackoff.TotalSeconds, RetryBackoffMax.TotalSeconds)));

    internal void Validate()
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(MaxAttempts, 1);
        OptionChecks.Duration(RetryBackoff);
        OptionChecks.Duration(RetryBackoffMax);
    }
}
