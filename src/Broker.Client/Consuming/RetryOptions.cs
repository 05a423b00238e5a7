namespace Broker.Client;

/// <summary>How <see cref="ConsumerCallbacks"/> retries a callback that throws. Immutable.</summary>
public sealed record RetryOptions
{
    /// <summary>The attempts for one record before its exception is thrown. At least 1; default 10.</summary>
    public int MaxAttempts { get; init; } = 10;

    /// <summary>
    /// The backoff before the first retry. It doubles with each retry, with jitter. From 1 ms to 24 days; default 200
    /// ms.
    /// </summary>
    public TimeSpan RetryBackoff { get; init; } = TimeSpan.FromMilliseconds(200);

    /// <summary>The maximum backoff. From 1 ms to 24 days; default 5 s.</summary>
    public TimeSpan RetryBackoffMax { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>Return false to throw an exception without retrying. Default: retry all.</summary>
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
