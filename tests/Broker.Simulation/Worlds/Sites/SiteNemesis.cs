using Broker.Model;
using Broker.Simulation.Time;
using Broker.Tiering.Sites;
using Broker.Tiering.Stores;

namespace Broker.Simulation.Worlds.Sites;

/// <summary>Injects faults at the steps of a move: after a write to the store, or before one to a disk.</summary>
internal sealed class SiteNemesis
{
    private const long Second = TimeSpan.TicksPerSecond;

    /// <summary>The longest of the <see cref="MachineFaults"/>.</summary>
    private const long MachineFaultTime = 8 * Second;

    private readonly SiteWorld _world;
    private readonly EventQueue _queue;
    private readonly List<Trigger> _triggers = [];
    private long _endsAt;
    private int _round;

    public SiteNemesis(SiteWorld world)
    {
        (_world, _queue) = (world, world.Queue);
        world.Bucket.Written = link => Step(world.Hosts.FirstOrDefault(host => host.Store == link), isDisk: false);
        foreach (SiteMachine host in world.Hosts)
        {
            host.Pace.Changes = path =>
            {
                world.Ledger.Erasures.BeforeChange(host, path);
                if (host.Node is { IsReady: false } || path.Contains("/site", StringComparison.Ordinal))
                    Step(host, isDisk: true);
            };
        }
    }

    public StoreLink OperatorLink { get; } = new();

    /// <summary>Calls the action after the next record of that phase, and so many more writes to the store.</summary>
    /// <param name="strike">Gets the host that has written last; null for the operator.</param>
    public void At(SitePhase phase, int writes, Action<SiteMachine?> strike) =>
        _triggers.Add(new(phase, _world.History.Latest!.Number, IsDisk: false, strike) { Steps = writes });

    /// <summary>Calls the action at some step of one of the phases.</summary>
    public void AtAnyStep(SitePhase[] phases, Action<SiteMachine?> strike) =>
        At(_world.OneOf(phases), (int)_queue.Draw(0, _world.OneOf(0, 4, 12)), strike);

    /// <summary>Plans a few faults that end by themselves.</summary>
    public void Plan(SitePhase[] phases)
    {
        for (int faults = _world.OneOf(0, 1, 2, 3, 5); faults > 0; faults--)
        {
            if (_queue.Chance(0.8))
            {
                AtAnyStep(phases, writer => Later(_queue.Draw(0, _world.OneOf(0, Second)), () => Strike(writer)));
                continue;
            }

            _triggers.Add(new(_world.OneOf(phases), _world.History.Latest!.Number, IsDisk: true, host => Crash(host!))
            {
                Steps = (int)_queue.Draw(0, _world.OneOf(10, 100, 300)),
            });
        }
    }

    /// <summary>Isolates a partition's leader, which then alone has its acks=1 records. It may also crash.</summary>
    public void LoseLeader()
    {
        Site site = _world.Active;
        if (AnyLeader() is not { } id)
            return;

        Lasts(MachineFaultTime);
        site.Faults.Isolate(site.Host(id));
        if (_queue.Chance(0.6))
            Later(site.Faults.Some(600), () => Crash(site.Host(id)));
    }

    /// <summary>Isolates a partition's leader, and stops it while it alone has some acks=1 records.</summary>
    public void LoseLeaderUntilHealed()
    {
        Site site = _world.Active;
        SiteMachine leader = site.Host(AnyLeader()!.Value);
        foreach (BrokerId other in site.Ids.Where(other => other != leader.Id))
        {
            site.Network.Block(leader.Id, other, rejects: false);
            site.Network.Block(other, leader.Id, rejects: false);
        }

        _world.RunFor(TimeSpan.FromSeconds(3));
        leader.PowerOff();
        leader.IsLost = true;
    }

    /// <summary>All requests fail, or all hang.</summary>
    public void StoreOutage(IEnumerable<StoreLink> links, long ticks) =>
        ImpairStore(links, ticks, _queue.Random.Next(2));

    /// <summary>Lasts until <see cref="Heal"/>.</summary>
    public void Lose(Site site)
    {
        foreach (SiteMachine host in site.Hosts)
        {
            host.PowerOff();
            host.IsLost = true;
        }
    }

    /// <inheritdoc cref="Lose"/>
    public void CutFromStore(Site site)
    {
        _world.Note($"{site.Name} is cut off from the store");
        Array.ForEach(site.Hosts, host => host.Store.IsCut = true);
    }

    /// <inheritdoc cref="Lose"/>
    public void CutLinks(Site site)
    {
        _world.Note($"the hosts of {site.Name} cannot reach each other");
        bool rejects = _queue.Chance(0.5);
        foreach (BrokerId from in site.Ids)
        {
            foreach (BrokerId to in site.Ids.Where(to => to != from))
                site.Network.Block(from, to, rejects);
        }
    }

    /// <summary>Plans no more faults, and waits for the end of those that end by themselves.</summary>
    public void Calm()
    {
        _triggers.Clear();
        while (_queue.Now < _endsAt && _world.Findings.First is null)
            _world.RunFor(TimeSpan.FromTicks(_endsAt - _queue.Now));
        _round++;
    }

    public void Heal()
    {
        Calm();
        _world.Bucket.Release();
        Return(_world.East);
        Return(_world.West);
    }

    /// <summary>Starts a site's lost hosts, and gives them their links and the store back.</summary>
    public void Return(Site site)
    {
        foreach (SiteMachine host in site.Hosts)
        {
            if (host.Store.IsCut)
                host.Store.ImpairedUntil = _queue.Now;
            (host.IsLost, host.Store.IsCut) = (false, false);
        }

        site.Faults.Heal();
        site.Faults.IsRunning = true;
    }

    private BrokerId? AnyLeader()
    {
        PartitionId partition = _world.Clients.IdOf(_world.OneOf(SiteClients.Partitions));
        return _world.Active.GroupOf(_world.History.Latest!.Cluster)?.Image.FindPartition(partition)?.Leader
            is { } leader && leader != BrokerId.None ? leader : null;
    }

    private void Step(SiteMachine? host, bool isDisk)
    {
        for (int i = 0; i < _triggers.Count; i++)
        {
            Trigger trigger = _triggers[i];
            trigger.IsArmed |= _world.History.Latest is { } last && last.Number > trigger.After
                && last.Phase == trigger.Phase;
            if (!trigger.IsArmed || trigger.IsDisk != isDisk || trigger.Steps-- > 0)
                continue;
            _triggers.RemoveAt(i--);
            if (isDisk)
                trigger.Strike(host);
            else
                Later(0, () => trigger.Strike(host));
        }
    }

    private void Strike(SiteMachine? writer)
    {
        SiteMachine host = writer is not null && _queue.Chance(0.5) ? writer : _world.OneOf([.. _world.Hosts]);
        MachineFaults machines = host.Site.Faults;
        StoreLink[] links = _world.OneOf<StoreLink[]>(
            [host.Store], [.. host.Site.Hosts.Select(each => each.Store)],
            [OperatorLink, .. _world.Hosts.Select(each => each.Store)]);
        Lasts(MachineFaultTime);
        _world.OneOf<Action>(
            () => Crash(host),
            () => Crash(host),
            machines.CrashAll,
            () => LoseLeader(),
            () => Pause(host),
            () => machines.HangDisk(host),
            () => machines.Isolate(host),
            () => machines.CutOneWay(host.Id, machines.Any().Id),
            () => StoreOutage(links, _queue.Draw(1, _world.OneOf(5, 20, 70)) * Second),
            () => ImpairStore(links, _queue.Draw(1, 20) * Second, _queue.Random.Next(2, 6)),
            () => ImpairStore(links, _queue.Draw(1, 20) * Second, _queue.Random.Next(2, 6)))();
    }

    private void Crash(SiteMachine host)
    {
        Lasts(MachineFaultTime);
        host.Site.Faults.Crash(host);
    }

    private static void Pause(SiteMachine host)
    {
        host.Site.Faults.Pause(host);
        host.Store.ImpairedUntil = Math.Max(host.Store.ImpairedUntil, host.Life.PausedUntil);
    }

    private void ImpairStore(IEnumerable<StoreLink> links, long ticks, int kind)
    {
        Lasts(ticks);
        foreach (StoreLink link in links)
        {
            StoreFaults faults = link.Faults;
            (string name, Action inject) = kind switch
            {
                0 => ("is down", () => faults.IsDown = true),
                1 => ("hangs", () => faults.IsHung = true),
                2 => ("loses responses", () => faults.LostResponseRate = 0.7),
                3 => ("writes late", () => faults.LateWriteRate = 0.7),
                4 => ("fails often", () => faults.ErrorRate = 0.6),
                _ => ("is slow", (Action)(() => faults.Jitter = TimeSpan.FromSeconds(2))),
            };
            inject();
            link.ImpairedUntil = Math.Max(link.ImpairedUntil, _queue.Now + ticks);
            string user = _world.Hosts.FirstOrDefault(host => host.Store == link)?.Name ?? "the operator";
            _queue.Trace.Note(_queue.Now, "bucket", $"{name} for {user}, for {ticks / Second} s");
            _queue.After(ticks, _queue.World, "store fault ends", link.Heal);
        }
    }

    private void Lasts(long ticks) => _endsAt = Math.Max(_endsAt, _queue.Now + ticks + 1);

    private void Later(long ticks, Action strike)
    {
        int round = _round;
        _queue.After(ticks, _queue.World, "fault", () =>
        {
            if (round == _round)
                strike();
        });
    }

    private sealed record Trigger(SitePhase Phase, long After, bool IsDisk, Action<SiteMachine?> Strike)
    {
        public bool IsArmed { get; set; }

        public int Steps { get; set; }
    }
}
