using Broker.Metadata;

namespace Broker.Simulation.Worlds.Sites;

/// <summary>Two unequal sites and one bucket. An operator moves the cluster between them, under faults.</summary>
internal class SiteWorld : BucketWorld
{
    private const int MovesWithFaults = 3;

    /// <param name="settings">Those of all brokers.</param>
    public SiteWorld(int seed, TextWriter? lines, params string[] settings)
        : base(seed, lines)
    {
        Lease = TimeSpan.FromSeconds(Queue.Chance(0.25) ? Queue.Draw(4, 30) : 0);
        StoreTimeout = TimeSpan.FromMilliseconds(OneOf(1000, 5000, 30_000));
        East = NewSite("east", firstId: 1, ["log.retention.ms=-1", .. settings]);
        West = NewSite(
            "west", firstId: OneOf(1, 11),
            ["site.standby=true", $"log.retention.ms={OneOf(-1, -1, 3_600_000)}", .. settings]);
        Ledger = new WriteLedger(this);
        Clients = new SiteClients(this);
        Faults = new SiteNemesis(this);
    }

    /// <summary>Replaces the random moves.</summary>
    public Action<SiteMoves>? OnlyMove { get; init; }

    public override int Acknowledged => Ledger.Count;

    public TimeSpan Lease { get; }

    /// <summary>The site that creates the cluster.</summary>
    public Site East { get; }

    public Site West { get; }

    public override IReadOnlyList<Site> Sites => [East, West];

    /// <summary>The site that the newest record of the site log names.</summary>
    public Site Active => History.Latest?.Site == West.Name ? West : East;

    public WriteLedger Ledger { get; }

    public SiteClients Clients { get; }

    public SiteNemesis Faults { get; }

    public HashSet<SiteCase> Covered { get; } = [];

    public Site Other(Site site) => site == East ? West : East;

    public void Cover(SiteCase what)
    {
        Note($"== {what}");
        Covered.Add(what);
    }

    protected override string? Live()
    {
        if (!Begin())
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

    /// <summary>Starts the hosts and the producers. False after a violation.</summary>
    protected bool Begin()
    {
        Note($"{East}; {West}; lease {Lease.TotalSeconds} s");
        foreach (SiteMachine host in Hosts)
            host.Start();
        return Await("the first start", () => East.IsServing) && Clients.Begin();
    }

    private Site NewSite(string name, int firstId, string[] settings) => new(this, name, firstId, ids =>
    [
        $"site.name={name}", $"site.brokers={string.Join(',', ids)}", $"site.lease.ms={Lease.TotalMilliseconds}",
        Site.StoreSetting, .. settings,
    ]);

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
}
