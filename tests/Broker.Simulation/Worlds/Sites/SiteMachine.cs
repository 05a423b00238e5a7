using Broker.Metadata;
using Broker.MetadataQuorum;
using Broker.Model;
using Broker.Server;
using Broker.Server.Configuration;
using Broker.Simulation.Metadata;
using Broker.Simulation.Time;
using Broker.Tiering;
using Broker.Tiering.Sites;

namespace Broker.Simulation.Worlds.Sites;

/// <summary>A host of a site. Like <c>broker serve</c>, it starts a new broker whenever its role changes.</summary>
internal sealed class SiteMachine(BucketWorld world, Site site, BrokerOptions options)
    : Machine(world, options.Id, NewDisk(world.Queue), site.Network, $"{site.Name}-{options.Id}")
{
    public const string Root = "/data";

    private HostMetadata _metadata = new(site, options.Id);
    private Func<BrokerEnvironment, Task>? _command;
    private Life? _beside;

    public Site Site => site;

    public BrokerOptions Options => options;

    public StoreLink Store { get; } = new();

    /// <summary>Null while it is down.</summary>
    public BrokerNode? Node { get; private set; }

    /// <summary>That of the cluster which it has joined last.</summary>
    public MetadataGroup? Group => _metadata.Group;

    public bool IsThere => IsUp && Life.PausedUntil <= Queue.Now;

    public string Describe() => $"{Name}: {(Node is null ? "down" : Node.NotReadyReason ?? "ready")}";

    /// <summary>The environment of a process on this host.</summary>
    public BrokerEnvironment EnvironmentOf(Life life)
    {
        var time = new SimulatedTime(Queue, life);
        return new BrokerEnvironment(
            new SimulatedScheduler(Queue, life), (quorum, _, _, stop) => OpenMetadataAsync(quorum, life, stop))
        {
            Time = time,
            Files = new LifeFileSystem(Disk, life),
            NewMeter = world.Meters.Create,
            BootId = BootId,
            PeerNetwork = site.Network.For(Id, life),
            Listen = _ => site.ClientNetwork.Listen(Id, life),
            MetadataStore = _metadata,
            Random = new Random(Queue.Random.Next()),
            Loggers = new TraceLoggers(Queue, Name),
            Limits = new(long.MaxValue, int.MaxValue),
            Replicas = world.HostOptions,
            SamplesLag = false,
        }.WithTiering(_ => world.Bucket.Open(Store, time));
    }

    /// <summary>Runs a command beside the broker or, if that is down, in its place. A crash ends both.</summary>
    /// <returns>The command's process.</returns>
    public Life Run(Func<BrokerEnvironment, Task> command)
    {
        if (!IsUp)
        {
            _command = command;
            Start();
            return Life;
        }

        Life process = _beside = new Life($"{Name} command", Queue);
        Queue.After(1, process, "command", () => _ = RunAsync());
        return process;

        async Task RunAsync()
        {
            try
            {
                await command(EnvironmentOf(process));
            }
            catch (Exception failure) when (process.IsAlive)
            {
                world.Findings.Add($"a command on {Name} crashes: {failure}");
            }

            process.End();
        }
    }

    /// <summary>Gives a lost host an empty disk.</summary>
    public void Replace() => (Disk, _metadata, IsLost) = (NewDisk(Queue), new(site, Id), false);

    protected override async Task LiveAsync(Life life)
    {
        if (_command is { } command)
        {
            await command(EnvironmentOf(life));
            Queue.After(1, life, "exits", Kill);
            return;
        }

        try
        {
            await (Node = new BrokerNode(options, EnvironmentOf(life))).RunAsync(CancellationToken.None);
        }
        catch (Exception ended) when (SiteChangedException.IsCauseOf(ended))
        {
            Queue.Trace.Note(Queue.Now, Name, ended.Message);
        }

        Queue.After(1, life, "restarts", () =>
        {
            Kill();
            Start();
        });
    }

    protected override void Starting() => site.ClientNetwork.PowerOn(Id);

    protected override void Ended()
    {
        _beside?.End();
        (Node, _command) = (null, null);
    }

    protected override void ProcessGone() => site.ClientNetwork.ProcessGone(Id);

    protected override void PoweredOff() => site.ClientNetwork.PowerOff(Id);

    private async ValueTask<IMetadataLog> OpenMetadataAsync(QuorumOptions quorum, Life life, CancellationToken stop)
    {
        // An empty directory joins the cluster of its site record, or else the one that runs.
        ClusterId cluster = quorum.Cluster.IsEmpty
            ? new SiteDirectory(options, EnvironmentOf(life)).Record?.Cluster ?? site.Recovered
            : quorum.Cluster;
        MetadataGroup? group;
        do
        {
            await Task.Delay(TimeSpan.FromMilliseconds(Queue.Draw(1, 50)), new SimulatedTime(Queue, life), stop);
        }
        while ((group = site.GroupOf(cluster)) is null);

        long index = quorum.Cluster.IsEmpty ? 0 : group.Origin.Index;
        MetadataMember member = !world.DescribesQuorum && group.Voters.SequenceEqual(quorum.Voters)
            ? new MetadataMember(Queue, group, life, Id, index)
            : new VotingMember(Queue, group, life, Id, index);
        _metadata.Join(group, member);
        return member;
    }
}
