using Broker.Replication;

namespace Broker.Simulation.Worlds.Sites;

/// <summary>Sites that share a bucket, and an operator whose procedures must end in time.</summary>
internal abstract class BucketWorld : World
{
    /// <summary>The recovery time covers the longest timeout of a switch, and a restart.</summary>
    private static readonly WorldOptions Limits = new() { Recovery = TimeSpan.FromMinutes(3), MostEvents = 20_000_000 };

    protected BucketWorld(int seed, TextWriter? lines)
        : base(seed, Limits, lines)
    {
        HostOptions = DrawHostOptions();
        History = new SiteHistory(Queue);
        Bucket = new SiteBucket(Queue, History);
    }

    public ReplicaHostOptions HostOptions { get; }

    public TimeSpan StoreTimeout { get; protected init; } = TimeSpan.FromSeconds(5);

    /// <summary>Whether every broker describes the metadata quorum, as <c>can-stop</c> needs.</summary>
    public bool DescribesQuorum { get; protected init; }

    public SiteHistory History { get; }

    public SiteBucket Bucket { get; }

    /// <summary>The sites whose addresses the clients have.</summary>
    public abstract IReadOnlyList<Site> Sites { get; }

    public IEnumerable<SiteMachine> Hosts => Sites.SelectMany(site => site.Hosts);

    public T OneOf<T>(params T[] choices) => choices[Queue.Random.Next(choices.Length)];

    public void Note(string what) => Queue.Trace.Note(Queue.Now, "operator", what);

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

    private bool Stuck(string what)
    {
        if (Findings.First is null)
        {
            string phase = History.Latest is { } last ? $"Site {last.Site} is in phase {last.Phase}; " : "";
            Findings.Add($"Stuck: waited {Options.Recovery.TotalSeconds} s for {what}. {phase}"
                + string.Join("; ", Hosts.Select(host => host.Describe())));
        }

        return false;
    }
}
