namespace Broker.Raft;

/// <summary>
/// The timeouts and flow-control limits of a group. Times are in calls of <see cref="RaftCore.Tick"/>.
/// </summary>
internal sealed record RaftOptions
{
    public static readonly RaftOptions Default = new();

    /// <summary>The leader's heartbeat interval. At least 1.</summary>
    public int HeartbeatTicks { get; init; } = 2;

    /// <summary>The minimum election timeout. It must exceed <see cref="HeartbeatTicks"/>.</summary>
    public int ElectionTicks { get; init; } = 12;

    /// <summary>
    /// Each election timeout adds a random number of ticks below this, to avoid split votes (§3.4). Null uses
    /// <see cref="ElectionTicks"/>.
    /// </summary>
    public int? ElectionJitterTicks { get; init; }

    /// <summary>
    /// Once its leader's process is known to be gone, a follower campaigns after 0 to this many ticks. The default
    /// is no delay, because the pre-vote breaks ties.
    /// </summary>
    public int PeerGoneTicks { get; init; }

    /// <summary>
    /// The leader resends outstanding entries after a follower has received none for this many ticks.
    /// </summary>
    public int ResendTicks { get; init; } = 10;

    /// <summary>How long a leader must be idle before its group may hibernate. 0 disables hibernation.</summary>
    public int SleepTicks { get; init; } = 40;

    /// <summary>The maximum size of the entries in one append. A larger entry is sent alone.</summary>
    public long MaxMessageBytes { get; init; } = 1 << 20;

    /// <summary>The maximum bytes sent to one follower and not yet acknowledged as flushed.</summary>
    public long MaxInflightBytes { get; init; } = 16 << 20;

    /// <summary>The maximum appends sent to one follower and not yet acknowledged as flushed.</summary>
    public int MaxInflightMessages { get; init; } = 128;

    /// <summary>Returns an error message for the first invalid option, or null if all are valid.</summary>
    public string? Validate() => this switch
    {
        { HeartbeatTicks: < 1 } => $"{nameof(HeartbeatTicks)} is {HeartbeatTicks}; it must be at least 1",
        _ when ElectionTicks <= HeartbeatTicks =>
            $"{nameof(ElectionTicks)} is {ElectionTicks}; it must exceed {nameof(HeartbeatTicks)} ({HeartbeatTicks})",
        { ElectionJitterTicks: < 1 } =>
            $"{nameof(ElectionJitterTicks)} is {ElectionJitterTicks}; it must be at least 1",
        { PeerGoneTicks: < 0 } => $"{nameof(PeerGoneTicks)} is {PeerGoneTicks}; it must not be negative",
        { ResendTicks: < 1 } => $"{nameof(ResendTicks)} is {ResendTicks}; it must be at least 1",
        { SleepTicks: < 0 } => $"{nameof(SleepTicks)} is {SleepTicks}; it must not be negative",
        { MaxMessageBytes: < 1 } => $"{nameof(MaxMessageBytes)} is {MaxMessageBytes}; it must be at least 1",
        { MaxInflightBytes: < 1 } => $"{nameof(MaxInflightBytes)} is {MaxInflightBytes}; it must be at least 1",
        { MaxInflightMessages: < 1 } =>
            $"{nameof(MaxInflightMessages)} is {MaxInflightMessages}; it must be at least 1",
        _ => null,
    };
}
