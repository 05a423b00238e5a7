namespace Broker.Chaos.Clusters;

/// <summary>The brokers' timers that react to a lasting fault, with the values that a run's brokers use.</summary>
/// <param name="settings">The settings that replace the brokers' defaults.</param>
internal sealed class ClusterTimers(IReadOnlyDictionary<string, string>? settings)
{
    public const string Session = "broker.session.timeout.ms";
    public const string RebuildDelay = "broker.replica.rebuild.delay.ms";
    public const string ReplicaLag = "replica.lag.time.max.ms";
    public const string DiskStall = "disk.stall.timeout.ms";
    public const string PeerConnect = "peer.connect.timeout.ms";

    /// <summary>The brokers' defaults, in milliseconds.</summary>
    public static IReadOnlyDictionary<string, long> Defaults { get; } = new Dictionary<string, long>
    {
        [Session] = 6000,
        [RebuildDelay] = 600_000,
        [ReplicaLag] = 10_000,
        [DiskStall] = 10_000,
        [PeerConnect] = 4000,
    };

    /// <summary>The time after which every timer has reacted to a broken link.</summary>
    public TimeSpan AfterLinkFault => new[] { Of(Session) + Of(RebuildDelay), Of(ReplicaLag), Of(PeerConnect) }.Max();

    /// <summary>The same for any fault. A broker with a hung disk is fenced before its replicas are rebuilt.</summary>
    public TimeSpan AfterAnyFault => new[] { AfterLinkFault, Of(DiskStall) + Of(RebuildDelay) }.Max();

    // The limit keeps sums within the range of a .NET timer.
    private TimeSpan Of(string key) =>
        TimeSpan.FromMilliseconds(Math.Min(BrokerSettings.NumberOf(key, settings) ?? Defaults[key], 1_000_000_000));
}
