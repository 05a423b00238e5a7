using Broker.Metadata;
using Broker.Server;
using Broker.Simulation.Time;
using Broker.Simulation.Worlds.Disasters.Applications;
using Broker.Simulation.Worlds.Sites;
using Broker.Tiering.Stores;

namespace Broker.Simulation.Worlds.Disasters;

/// <summary>A cluster suffers one or two disasters, and the operator follows the manual, under crashes.</summary>
internal abstract class DisasterWorld : BucketWorld, IDisasterWorld
{
    protected DisasterWorld(int seed, TextWriter? lines)
        : base(seed, lines) => Applications = new RunningApplications(this);

    public override int Acknowledged => Applications.Ledger.Count;

    public int Lost => Applications.Lost;

    public override IReadOnlyList<Site> Sites => [Site];

    public HashSet<DisasterCase> Covered { get; } = [];

    protected RunningApplications Applications { get; }

    /// <summary>The hosts of the present cluster.</summary>
    protected Site Site { get; set; } = null!;

    /// <summary>The committed metadata of the present cluster.</summary>
    protected ClusterImage Image => Site.GroupOf(Site.Recovered)!.Image;

    protected bool HasBackups => Site.Hosts[0].Options.RemoteStorage.IsEnabled;

    protected override string? Live()
    {
        Note($"{Site}");
        if (!StartAll(crashes: false) || !Applications.Begin(Site) || !AwaitHealth())
            return Findings.First;

        int second = OneOf(0, 0, 1, 2);
        if (Survive(isLostAgainAtOnce: second == 2) && second > 0)
        {
            Cover(second == 2 ? DisasterCase.SecondDisasterAtOnce : DisasterCase.SecondDisaster);
            Survive(isLostAgainAtOnce: false);
        }

        return Findings.First;
    }

    /// <summary>Destroys disks, and follows the manual until the brokers are ready. Null after a violation.</summary>
    /// <param name="withholdsPoints">The new cluster cannot write to the store, so that it has no backup.</param>
    protected abstract Remains? Strike(bool withholdsPoints);

    protected void Cover(DisasterCase what)
    {
        Note($"== {what}");
        Covered.Add(what);
    }

    protected Site NewSite(string name, int firstId, int brokers, bool hasBackups)
    {
        string[] backups = [Site.StoreSetting, $"backup.interval.ms={OneOf(2000, 4000, 10_000)}"];
        return new(this, name, firstId, _ => [.. RunningApplications.Settings, .. hasBackups ? backups : []], brokers);
    }

    protected void RunForUpTo(int milliseconds) => RunFor(TimeSpan.FromMilliseconds(Queue.Draw(0, milliseconds)));

    protected void Stop(SiteMachine host) => OneOf<Action>(host.Kill, host.PowerOff)();

    protected static void Destroy(SiteMachine host)
    {
        host.PowerOff();
        host.IsLost = true;
    }

    /// <summary>Starts the brokers, and again after a crash, until all are ready. False after a violation.</summary>
    protected bool StartAll(bool crashes)
    {
        SiteMachine[] hosts = Site.Hosts;
        foreach (SiteMachine host in hosts.Where(_ => crashes && Queue.Chance(0.4)))
            PlanCrash(host, DisasterCase.BrokerCrashed);
        bool isDone = Repeat("the brokers to start", () =>
        {
            foreach (SiteMachine host in hosts.Where(_ => Queue.Chance(0.8)))
                host.Start();
            return Site.IsServing;
        });
        Array.ForEach(hosts, host => host.Pace.Changes = null);
        return isDone;
    }

    /// <summary>Starts a command on a host. If the broker is down, the command may crash at any disk write.</summary>
    /// <param name="ended">Gets the command's error, or null. Not called after a crash.</param>
    /// <returns>The command's process.</returns>
    protected Life StartCommand(
        SiteMachine host, string name, Func<BrokerEnvironment, IObjectStore, Task> run, Action<string?> ended)
    {
        Note($"{name} on {host.Name}");
        bool isAlone = !host.IsUp;
        if (isAlone && Queue.Chance(0.4))
            PlanCrash(host, DisasterCase.CommandCrashed);
        Life? process = null;
        return process = host.Run(async environment =>
        {
            using var store = new ResilientStore(
                Bucket.Open(host.Store, environment.Time), host.Options.RemoteStorage, environment.Time,
                environment.Random);
            string? error = null;
            try
            {
                await run(environment, store);
            }
            catch (Exception failure) when (failure is IOException or RefusedByClusterException)
            {
                Note($"{name} on {host.Name} fails: {error = failure.Message}");
            }

            if (isAlone)
                host.Pace.Changes = null;
            if (process!.IsAlive)
                ended(error);
        });
    }

    /// <summary>The host is killed or loses power before one of its next writes to the disk.</summary>
    protected void PlanCrash(SiteMachine host, DisasterCase what)
    {
        long writes = Queue.Draw(0, OneOf(10, 40, 150, 400));
        host.Pace.Changes = _ =>
        {
            if (writes-- != 0)
                return;
            Cover(what);
            Stop(host);
        };
    }

    private bool Survive(bool isLostAgainAtOnce)
    {
        RunForUpTo(5000);
        if (Strike(withholdsPoints: isLostAgainAtOnce) is not { } remains || !Applications.Check(remains))
            return false;
        return isLostAgainAtOnce || AwaitHealth();
    }

    /// <summary>Waits until all replicas are in sync, and backups continue.</summary>
    private bool AwaitHealth()
    {
        DateTimeOffset since = Applications.Ledger.Now;
        return Repeat("all replicas to be in sync", () => Image.Topics.Values.SelectMany(topic => topic.Partitions)
                .All(each => each.Reassignment is null && each.InSync.Length == each.Replicas.Length))
            && (!HasBackups || Await("a complete backup point", () => History.Points is [.., var last]
                && last.Point is { IsComplete: true } point && point.Cluster == Image.ClusterId && point.Time > since));
    }
}
