namespace Broker.Client.Hosting;

/// <summary>The options that mean the same for topic and queue handlers. Validated when the host starts.</summary>
public abstract record CommonHandlerOptions
{
    private protected static readonly TimeSpan DefaultCallTimeout = TimeSpan.FromMinutes(5);

    private protected CommonHandlerOptions()
    {
    }

    /// <summary>The maximum concurrent handler calls. At least 1, and at most 10,000 for a queue; default 16.</summary>
    public int MaxConcurrency { get; init; } = 16;

    /// <summary>
    /// The failed calls after which a record becomes a dead letter. Failures during an outage do not count. At least 1;
    /// default 5, or a queue's delivery limit. A queue handler sets that limit to this value.
    /// </summary>
    public int? MaxAttempts { get; init; }

    /// <summary>
    /// The backoff before the first retry. It doubles with each retry. Positive and below one day; default 200 ms, or a
    /// queue's backoff. A queue handler sets that backoff to this value.
    /// </summary>
    public TimeSpan? RetryBackoff { get; init; }

    /// <summary>
    /// The longest backoff. A last attempt waits this long unless another record succeeds. Positive and below one day;
    /// default 1 min. If it is given, a queue handler sets its queue's longest backoff (5 min) to this value.
    /// </summary>
    public TimeSpan? RetryBackoffMax { get; init; }

    /// <summary>
    /// Whether an error is temporary. If not, the record becomes a dead letter at once. Default: every error is, except
    /// that of a reply handler, which is sent to the requester.
    /// </summary>
    public Func<Exception, bool>? ShouldRetry { get; init; }

    /// <summary>
    /// A call that takes longer is cancelled, and fails with a <see cref="TimeoutException"/>. So is the call for a
    /// request that times out. A call that ignores its token is left running after another second, and can overlap with
    /// later calls. Positive and below one day, or null for no limit; default 5 min.
    /// </summary>
    public TimeSpan? CallTimeout { get; init; } = DefaultCallTimeout;

    /// <summary>How outages are detected. With null, they are not, and every failure counts as an attempt.</summary>
    public CircuitBreakerOptions? CircuitBreaker { get; init; } = new();

    /// <summary>
    /// How long a shutdown or rebalance waits for handlers before cancelling them. Zero or more, and below one day;
    /// default 15 s.
    /// </summary>
    public TimeSpan DrainTimeout { get; init; } = TimeSpan.FromSeconds(15);

    /// <summary>
    /// A record in progress for this long is logged, and degrades the health check. Positive and below 24 days; default
    /// 30 s.
    /// </summary>
    public TimeSpan StuckAfter { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// The health check fails if running calls block others, and none has started or ended for this long. Positive;
    /// default: four times <see cref="StuckAfter"/>, or for a queue one hour or a longer <see cref="CallTimeout"/>.
    /// </summary>
    public TimeSpan? StalledAfter { get; init; }

    internal TimeSpan MaxBackoff => RetryBackoffMax ?? Handling.BreakerSettings.MaxBackoff;

    private protected void Validate(Action<bool, string> require)
    {
        const string BelowDay = "must be a positive hh:mm:ss below a day";
        require(MaxConcurrency > 0, "MaxConcurrency must be at least 1");
        require(MaxAttempts is null or > 0, "MaxAttempts must be at least 1");
        require(RetryBackoff is null or { Ticks: > 0, Days: 0 }, $"RetryBackoff {BelowDay}");
        require(RetryBackoffMax is null or { Ticks: > 0, Days: 0 }, $"RetryBackoffMax {BelowDay}");
        require(CallTimeout is null or { Ticks: > 0, Days: 0 }, $"CallTimeout {BelowDay}");
        require(DrainTimeout is { Ticks: >= 0, Days: 0 }, "DrainTimeout must be an hh:mm:ss below a day");
        require(StuckAfter is { Ticks: > 0, Days: < 24 }, "StuckAfter must be a positive hh:mm:ss below 24 days");
        require(StalledAfter is null or { Ticks: > 0 }, "StalledAfter must be a positive hh:mm:ss");
        CircuitBreaker?.Validate(require);
    }
}
