using System.Collections.Immutable;
using Broker.Chaos.Clusters;
using Broker.Chaos.Disks;
using Broker.Chaos.Faults.Hosts;
using Broker.Chaos.Faults.Links;
using Broker.Chaos.Faults.Processes;
using Broker.Chaos.Faults.Sites;
using Broker.Chaos.Faults.Storage;
using Broker.Chaos.Programs;
using Broker.Chaos.Programs.Aimed;

namespace Broker.Chaos.Faults;

/// <summary>The built-in faults, by name.</summary>
internal static class FaultCatalogue
{
    private static readonly ImmutableArray<Func<Fault>> All =
    [
        () => new Kill(), () => new Pause(), () => new Restart(), () => new RollingRestart(),
        () => new Isolate(), () => new Halves(), () => new MajoritiesRing(), () => new Bridge(), () => new OneWay(),
        () => new BrokenLink(), () => new OneWayLink(), () => new BlockedDial(), () => new BlockedPort(),
        () => new SlowConnect(), () => new Distant(),
        () => new PacketLoss(), () => new Latency(), () => new Duplicate(), () => new Reorder(), () => new SlowLink(),
        () => new Reset(),
        () => new LostResponse(), () => new Clock(), () => new ClientKill(),
        () => new PowerLoss(), () => new DiskFull(), () => new SlowDisk(),
        () => new HungDisk("hung-disk", DiskCalls.Flush | DiskCalls.Write | DiskCalls.Read, "all disk I/O blocks"),
        () => new HungDisk("hung-flush", DiskCalls.Flush, "flushes block, while reads and writes succeed"),
        () => new HungDisk("hung-read", DiskCalls.Read, "disk reads block"),
        () => new Wipe(), () => new FlipBit(), () => new CutOff(),
        () => new CorruptTail(), () => new CorruptMetadata(), () => new StoreOutage(),
        () => new OldSnapshot(), () => new ReattachedVolume(), () => new SlowElection(), () => new SaturatedLink(),
        () => new HeavyLoss(), () => new StarvedCpu(), () => new Minority(), () => new SilentDeath(),
        () => new ZoneLoss(), () => new QuorumLoss(), () => new IsolatedStart(),
        () => new SiteSwitch(), () => new SiteLoss(),
    ];

    private static readonly ImmutableArray<Func<Fault>> ForProgram =
    [
        () => new ProgramKill(), () => new ProgramRestart(), () => new ProgramPause(), () => new DependencyOutage(),
        () => new CrashBeforeFirstCommit(), () => new RejectedWrite(), () => new RejectedTransaction(),
        () => new CrashAfterCommit(), () => new SlowShutdown(), () => new LongOutage(), () => new Rebalance(),
        () => new CrashInRebalance(), CrashAt.InTransaction, CrashAt.BeforeCommit, CrashAt.BeforeResponse,
        () => new LostAck(), () => new SessionExpiry(),
    ];

    /// <summary>In the order of a default run. A loss takes the longest to confirm, so its causes come first.</summary>
    public static ImmutableArray<AimedFault> Aimed { get; } =
        [.. ForProgram.Select(make => make()).OfType<AimedFault>()];

    /// <summary>The faults during which a program may exit; see <see cref="ProgramFault.BlocksWrites"/>.</summary>
    public static ImmutableArray<string> Blocking { get; } =
        [.. ForProgram.Select(make => (ProgramFault)make()).Where(fault => fault.BlocksWrites).Select(at => at.Name)];

    /// <summary>The faults that only <c>broker chaos exec</c> has.</summary>
    public static ImmutableArray<(string Name, string Description)> ProgramDescriptions { get; } =
        [.. ForProgram.Select(make => make()).Select(fault => (fault.Name, fault.Description))];

    /// <summary>The faults of brokers, in the order of the help text.</summary>
    public static ImmutableArray<(string Name, string Description)> Descriptions { get; } =
        [.. All.Select(make => make()).Select(fault => (fault.Name, fault.Description))];

    /// <summary>The faults that can be active for a whole run.</summary>
    public static ImmutableArray<string> Bearable { get; } =
        [.. All.Select(make => make()).Where(fault => fault.IsBearable).Select(fault => fault.Name)];

    /// <summary>Pairs of a fault and a bearable one that set the same limit.</summary>
    public static ImmutableArray<(string Fault, string Bearable)> Conflicts { get; } =
        [("saturated-link", "slow-link"), ("slow-election", "slow-disk")];

    /// <exception cref="ClusterException">The name is unknown.</exception>
    public static Fault Make(string name) =>
        All.Concat(ForProgram).Select(make => make()).FirstOrDefault(fault => fault.Name == name)
        ?? throw new ClusterException(
            $"unknown fault '{name}'; use one of {string.Join(", ", Descriptions.Select(fault => fault.Name))}");
}
