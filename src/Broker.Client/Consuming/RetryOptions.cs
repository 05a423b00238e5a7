namespace Broker.Client;

/// <summary>How <see cref="ConsumerCallbacks"/> retries a callback that throws. Immutable.</summary>
public sealed record RetryOptions
{
    private Choice<bool> _redeliverCancelled;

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

    /// <summary>
    /// Whether a callback that returns after its token was cancelled leaves its records unprocessed. Set it if the
    /// callback catches the cancellation. Default false: returning always marks them as processed. With
    /// <see cref="ClientOptions.Defaults"/> 1.4, the default is true.
    /// </summary>
    public bool RedeliverCancelled
    {
        get => _redeliverCancelled.Get(this);
        init => _redeliverCancelled.Set(this, value);
    }

    internal bool RedeliversCancelledFor(ClientOptions? client) =>
        _redeliverCancelled.Or(client?.HasSafeDefaults == true);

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
