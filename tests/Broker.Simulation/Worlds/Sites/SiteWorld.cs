using Broker.Metadata;
using Broker.Replication;

namespace Broker.Simulation.Worlds.Sites;

/// <summary>Two unequal sites and one bucket. An operator moves the cluster between them, under faults.</summary>
internal sealed class SiteWorld : World
{
    public const string Name = "sites";

    private const int MovesWithFaults = 3;

    /// <summary>The recovery time covers the longest timeout of a switch, and a restart.</summary>
    private static readonly WorldOptions Limits = new() { Recovery = TimeSpan.FromMinutes(3), MostEvents = 20_000_000 };

    public SiteWorld(int seed, TextWriter? lines)
        : base(seed, Limits, lines)
    {
        HostOptions = DrawHostOptions();
        Lease = TimeSpan.FromSeconds(Queue.Chance(0.25) ? Queue.Draw(4, 30) : 0);
        StoreTimeout = TimeSpan.FromMilliseconds(OneOf(1000, 5000, 30_000));
        string lease = $"site.lease.ms={Lease.TotalMilliseconds}";
        History = new SiteHistory(Queue);
        Bucket = new SiteBucket(Queue, History);
        East = new Site(this, "east", firstId: 1, [lease, "log.retention.ms=-1"]);
        West = new Site(
            this, "west", firstId: OneOf(1, 11),
            [lease, "site.standby=true", $"log.retention.ms={OneOf(-1, -1, 3_600_000)}"]);
        Ledger = new WriteLedger(this);
        Clients = new SiteClients(this);
        Faults = new SiteNemesis(this);
    }

    /// <summary>Replaces the random moves.</summary>
    public Action<SiteMoves>? OnlyMove { get; init; }

    public override int Acknowledged => Ledger.Count;

    public ReplicaHostOptions HostOptions { get; }

    public TimeSpan Lease { get; }

    public TimeSpan StoreTimeout { get; }

    /// <summary>The site that creates the cluster.</summary>
    public Site East { get; }

    public Site West { get; }

    public IEnumerable<SiteMachine> Hosts => East.Hosts.Concat(West.Hosts);

    /// <summary>The site that the newest record of the site log names.</summary>
    public Site Active => History.Latest?.Site == West.Name ? West : East;

    public SiteHistory History { get; }

    public SiteBucket Bucket { get; }

    public WriteLedger Ledger { get; }

    public SiteClients Clients { get; }

    public SiteNemesis Faults { get; }

    public HashSet<SiteCase> Covered { get; } = [];

    public Site Other(Site site) => site == East ? West : East;

    public T OneOf<T>(params T[] choices) => choices[Queue.Random.Next(choices.Length)];

    public void Note(string what) => Queue.Trace.Note(Queue.Now, "operator", what);

    public void Cover(SiteCase what)
    {
        Note($"== {what}");
        Covered.Add(what);
    }

    /// <summary>Runs until the condition holds, and otherwise reports that as a violation.</summary>
    public bool Await(string what, Func<bool> holds) => RunUntil(Options.Recovery, holds) || Stuck(what);

    /// <summary>Repeats a step every second until it succeeds, and otherwise reports that as a violation.</summary>
    public bool Repeat(string what, Func<bool> step)
    {
        for (long end = Queue.Now + Options.Recovery.Ticks; Findings.First is null; RunFor(TimeSpan.FromSeconds(1)))
        {
            if (step())
                return true;
            if (Queue.Now > end)
                return Stuck(what);
        }

        return false;
    }

    protected override string? Live()
    {
        Note($"{East}; {West}; lease {Lease.TotalSeconds} s");
        foreach (SiteMachine host in Hosts)
            host.Start();
        if (!Await("the first start", () => East.IsServing) || !Clients.Begin())
            return Findings.First;

        var moves = new SiteMoves(this);
        string layout = Layout();
        for (int i = 0; i < (OnlyMove is null ? MovesWithFaults : 1) && moves.Settle(); i++)
            (OnlyMove ?? (each => each.MoveAtRandom()))(moves);
        if (moves.Settle() && Active != East)
            moves.ReturnWithoutFaults();
        if (Findings.First is null && Layout() != layout)
            Findings.Add($"Changed: the first site had {layout}, and now has {Layout()}");
        return Findings.First;
    }

    /// <summary>What a move there and back must restore.</summary>
    private string Layout()
    {
        ClusterImage image = East.Hosts[0].Group!.Image;
        IEnumerable<string> topics =
            from topic in image.Topics.Values
            from partition in topic.Partitions
            let racks = partition.Target.DistinctBy(broker => East.Host(broker).Options.Rack).Count()
            select $"{topic.Name} on {partition.Target.Length} in {racks} racks {string.Join(' ', topic.Configs)}";
        IEnumerable<string> configs =
            East.Ids.SelectMany(broker => image.ConfigsOf(broker).Select(config => $"{config} on broker {broker}"));
        return string.Join("; ", topics.Concat(configs));
    }

    private bool Stuck(string what)
    {
        if (Findings.First is null)
        {
            Findings.Add($"Stuck: waited {Options.Recovery.TotalSeconds} s for {what}. Site {Active.Name} is in phase "
                + $"{History.Latest?.Phase}; {string.Join("; ", Hosts.Select(host => host.Describe()))}");
        }

        return false;
    }
}
