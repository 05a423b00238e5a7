using Broker.MetadataQuorum;
using Broker.Replication;
using Broker.Server.Configuration;
using Broker.Server.Configuration.Live;
using Broker.Server.Network;
using Broker.Storage;
using Microsoft.Extensions.Logging;

namespace Broker.Server;

public sealed partial record BrokerEnvironment
{
    /// <summary>The production environment: real threads, files and sockets.</summary>
    public static BrokerEnvironment Real(TimeProvider time, Random random, ILoggerFactory loggers)
    {
        loggers = LoggerLevels.ForBroker(loggers);
        var files = new PosixFileSystem();
        var quorumRandom = new Random(random.Next());
        ResourceLimits limits = ResourceLimits.OfProcess();
        SharedBuffer.LimitPool(limits.BufferPoolBytes);
        SharedBuffer.TrimPoolPeriodically(time);
        HeapGuard.Limit = limits.HeapBytes;
        ThreadCounts threads = ThreadSettings.DefaultsFor(Environment.ProcessorCount, limits.HeapBytes);
        return new BrokerEnvironment(new ThreadScheduler(), QuorumOn(files, time, quorumRandom, loggers))
        {
            Time = time,
            Limits = limits,
            CpuTimePerCore = () => Environment.CpuUsage.TotalTime / Environment.ProcessorCount,
            Replicas = new ReplicaHostOptions { OwnerLoops = threads.GroupLoops, DiskLoops = threads.DiskLoops },
            Threads = threads,
            Files = files,
            BootId = PosixFileSystem.ReadBootId(),
            MountOf = MountIdentity.Of,
            PeerNetwork = new TcpPeerNetwork(),
            Listen = listener => SocketListener.Bind(listener.Name, listener.Bind),
            MetadataStore = new MetadataStore(files, time),
            Random = random,
            Loggers = loggers,
            SummarizesLogs = true,
        };
    }

    /// <summary>A real environment with another file system, for the partitions and the metadata log alike.</summary>
    public BrokerEnvironment WithFiles(IFileSystem files) => this with
    {
        Files = files,
        OpenMetadataLog = QuorumOn(files, Time, new Random(Random.Next()), Loggers),
        MetadataStore = new MetadataStore(files, Time),
    };

    private static OpenMetadataLog QuorumOn(
        IFileSystem files, TimeProvider time, Random random, ILoggerFactory loggers) =>
        async (options, channel, fatal, cancellation) =>
        {
            var environment = new QuorumEnvironment(channel, files, time, random, loggers)
            {
                Ticks = options.Ticks ?? time,
                NetworkContext = RunQueueContext.Instance,
            };
            var quorum = await MetadataQuorum.MetadataQuorum.OpenAsync(options, environment, cancellation);
            _ = TellFailureAsync(quorum, fatal);
            return quorum;
        };

    private static async Task TellFailureAsync(MetadataQuorum.MetadataQuorum quorum, Action<Exception> fatal) =>
        fatal(await quorum.Failed);
}
