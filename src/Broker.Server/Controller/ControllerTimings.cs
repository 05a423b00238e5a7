namespace Broker.Server.Controller;

/// <summary>The controller's intervals and timeouts.</summary>
internal sealed record ControllerTimings
{
    public static readonly ControllerTimings Default = new();

    /// <summary>How often the leader commits leadership reports and checks broker liveness.</summary>
    public TimeSpan Tick { get; init; } = TimeSpan.FromMilliseconds(50);

    /// <summary>The heartbeat interval of a broker that has nothing to report.</summary>
    public TimeSpan Heartbeat { get; init; } = TimeSpan.FromMilliseconds(500);

    /// <summary>A broker that sends no heartbeat for this long is fenced.</summary>
    public TimeSpan Session { get; init; } = TimeSpan.FromSeconds(6);

    /// <summary>How long a stopping broker, or a producer id allocation, waits for a new metadata leader.</summary>
    public TimeSpan Failover { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>
    /// How long a client's request waits for a new metadata leader before it fails. Longer than <see cref="Failover"/>,
    /// because waiting is cheap and many clients give up on an error.
    /// </summary>
    public TimeSpan Patience { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>How long one call to the leader may take.</summary>
    public TimeSpan Call { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>
    /// The call timeout of a producer id allocation. A retry needs a commit of its own, so it would never succeed while
    /// commits take longer than the timeout.
    /// </summary>
    public TimeSpan AllocationCall { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// The call timeout of a heartbeat: one that is lost on a broken link must leave time for another.
    /// </summary>
    public TimeSpan HeartbeatCall { get; init; } = TimeSpan.FromSeconds(1);
}
