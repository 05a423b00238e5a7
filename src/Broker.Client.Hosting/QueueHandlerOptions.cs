namespace Broker.Client.Hosting;

/// <summary>
/// How one instance of a queue handler runs. Immutable; validated when the host starts. The retry backoff, delivery
/// limit and dead-letter topic are configs of the share group.
/// </summary>
public sealed record QueueHandlerOptions
{
    private Choice<CircuitBreakerOptions?> _circuitBreaker;
    private Choice<TimeSpan?> _callTimeout;
    private Choice<TimeSpan> _maxProcessingTime = new(TimeSpan.FromHours(1));

    /// <summary>The maximum concurrent handler calls. From 1 to 10,000; default 16.</summary>
    public int MaxConcurrency { get; init; } = 16;

    /// <summary>
    /// Return false to reject the record after an exception. Default: every exception releases it, except that of a
    /// reply handler, which is sent to the requester.
    /// </summary>
    public Func<Exception, bool>? ShouldRetry { get; init; }

    /// <summary>
    /// Pauses the handler while all of its calls fail, instead of failing records. Default: none, or one with its own
    /// defaults with <see cref="ClientOptions.Defaults"/> 1.4.
    /// </summary>
    public CircuitBreakerOptions? CircuitBreaker
    {
        get => _circuitBreaker.Get(this);
        init => _circuitBreaker.Set(this, value);
    }

    /// <summary>
    /// How long a record's lock is renewed while its handler runs. At least 1 ms and below 24 days; default 1 h.
    /// </summary>
    public TimeSpan MaxProcessingTime
    {
        get => _maxProcessingTime.Get(this);
        init => _maxProcessingTime.Set(this, value);
    }

    /// <summary>
    /// A record in progress for this long is logged, and degrades the health check. Positive and below 24 days; default
    /// 30 s.
    /// </summary>
    public TimeSpan StuckAfter { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// The health check fails if all concurrent calls have been running for this long, and for
    /// <see cref="StuckAfter"/>. Positive; default: <see cref="MaxProcessingTime"/>.
    /// </summary>
    public TimeSpan? StalledAfter { get; init; }

    /// <summary>
    /// A call that takes longer is cancelled, and fails with a <see cref="TimeoutException"/>. One that ignores its
    /// token is left running after another second, and can overlap with later calls. Positive and below one day;
    /// default: no limit. With <see cref="ClientOptions.Defaults"/> 1.4, the default is 5 min unless you set
    /// <see cref="MaxProcessingTime"/>, and for a request it is the rest of the request's timeout.
    /// </summary>
    public TimeSpan? CallTimeout { get => _callTimeout.Get(this); init => _callTimeout.Set(this, value); }

    /// <summary>
    /// How long a shutdown waits for handlers before cancelling them. Zero or more, and below one day; default 15 s.
    /// </summary>
    public TimeSpan DrainTimeout { get; init; } = TimeSpan.FromSeconds(15);

    /// <summary>
    /// Unless the group sets them, gives it an earliest start, a backoff and the dead-letter topic <c>GROUP.dlq</c>.
    /// While it has no dead-letter topic, a failed record is retried in place. Default true; false keeps Kafka's
    /// defaults, which skip existing records and discard failed ones.
    /// </summary>
    public bool SafeDefaults { get; init; } = true;

    /// <summary>Sets <see cref="QueueConsumerOptions.IsolateLastDelivery"/>. Default true.</summary>
    public bool IsolateLastDelivery { get; init; } = true;

    /// <summary>The consumer's options. AutoRenewFor is always <see cref="MaxProcessingTime"/>.</summary>
    public QueueConsumerOptions Consumer { get; init; } = new();

    /// <summary>Whether a request's own timeout replaces <see cref="CallTimeout"/>.</summary>
    internal bool FollowsRequestTimeout { get; private init; }

    internal QueueHandlerOptions WithDefaults()
    {
        TimeSpan limit = _maxProcessingTime.Or(HandlerOptions.SafeCallTimeout);
        return this with
        {
            CallTimeout = _callTimeout.Or(limit is { Ticks: > 0, Days: 0 } ? limit : null),
            FollowsRequestTimeout = !_callTimeout.IsExplicit,
            CircuitBreaker = _circuitBreaker.Or(new())?.WithSafeDefaults(ShouldRetry is not null),
        };
    }

    internal QueueHandlerOptions Validated(string group)
    {
        Require(MaxConcurrency is >= 1 and <= 10_000, "MaxConcurrency must be from 1 to 10000");
        Require(
            MaxProcessingTime is { TotalMilliseconds: >= 1, Days: < 24 },
            "MaxProcessingTime must be a positive hh:mm:ss below 24 days");
        Require(StuckAfter is { Ticks: > 0, Days: < 24 }, "StuckAfter must be a positive hh:mm:ss below 24 days");
        Require(DrainTimeout is { Ticks: >= 0, Days: 0 }, "DrainTimeout must be an hh:mm:ss below a day");
        Require(CallTimeout is null or { Ticks: > 0, Days: 0 }, "CallTimeout must be a positive hh:mm:ss below a day");
        Require(StalledAfter is null or { Ticks: > 0 }, "StalledAfter must be a positive hh:mm:ss");
        CircuitBreaker?.Validate(Require);
        return this with
        {
            StalledAfter = StalledAfter ?? MaxProcessingTime,
            Consumer = Consumer with
            {
                GroupId = Consumer.GroupId ?? group,
                AutoRenewFor = MaxProcessingTime,
                DefaultToEarliest = Consumer.DefaultToEarliest || SafeDefaults,
                IsolateLastDelivery = IsolateLastDelivery,
            },
        };

        void Require(bool condition, string message)
        {
            if (!condition)
                throw new ArgumentException($"queue handler '{group}': {message}");
        }
    }
}
