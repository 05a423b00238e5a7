using DotNext.Net.Cluster.Consensus.Raft;
using DotNext.Net.Cluster.Consensus.Raft.StateMachine;

namespace Broker.MetadataQuorum;

/// <summary>How a voter sets up DotNext's node and log.</summary>
internal static class EngineOptions
{
    /// <summary>The heartbeat interval, as a share of the shortest election timeout.</summary>
    public const double HeartbeatShare = 0.3;

    /// <summary>DotNext's own heartbeat, which an idle quorum keeps, is this many times slower.</summary>
    public const int IdleFactor = 20;

    public static TimeSpan HeartbeatInterval(QuorumOptions options) => HeartbeatShare * options.ShortestElectionTimeout;

    public static TimeSpan IdleInterval(QuorumOptions options) => IdleFactor * HeartbeatInterval(options);

    public static WriteAheadLog.Options Log(QuorumOptions options) => new()
    {
        Location = options.Directory,
        ChunkSize = StoredEntries.DataPageSize,
        HashAlgorithm = WriteAheadLog.IntegrityHashAlgorithm.Crc32,

        // Pages are written, with O_SYNC, not mapped: a full disk is then an error and not a SIGBUS.
        MemoryManagement = WriteAheadLog.MemoryManagementStrategy.PrivateMemory,
    };

    public static RaftCluster.NodeConfiguration Cluster(
        QuorumOptions options,
        QuorumEnvironment environment,
        VoterStore voters,
        VoterListener listener,
        VoterConnector connector,
        CancellationToken stopping)
    {
        (TimeSpan shortest, TimeSpan longest) = ElectionTimeouts.Of(
            options.Self, voters.Roll.Voters, options.ShortestElectionTimeout, options.LongestElectionTimeout);
        return new RaftCluster.CustomTransportConfiguration(VoterAddress.Of(options.Self), listener, connector)
        {
            ConfigurationStorage = voters,
            ColdStart = false,

            // DotNext's timers keep running during a stall. A leader that still responds vetoes the resulting pre-vote.
            AggressiveLeaderStickiness = true,
            LowerElectionTimeout = (int)shortest.TotalMilliseconds,
            UpperElectionTimeout = (int)longest.TotalMilliseconds,

            // A fraction of this voter's own timeout, scaled so that all voters have the same heartbeat interval.
            HeartbeatThreshold = HeartbeatShare * (options.ShortestElectionTimeout / shortest),

            // For a voter that waits for its disk. VoterLinks gives up on an unreachable one much earlier.
            RequestTimeout = 30 * options.RequestTimeout,
            ConnectTimeout = 30 * options.RequestTimeout,

            // A new voter receives one of LogSender's batches per round.
            WarmupRounds = 1000,
            LoggerFactory = new EngineLoggers(environment.Loggers, stopping),
        };
    }
}
