using Broker.Model;
using Broker.Simulation.Time;
using Broker.Tiering.Sites;

namespace Broker.Simulation.Worlds.Sites;

/// <summary>The moves that the operator makes, and what must hold after each.</summary>
internal sealed class SiteMoves(SiteWorld world)
{
    private static readonly SitePhase[] SwitchPhases =
        [SitePhase.Requested, SitePhase.Closing, SitePhase.Closing, SitePhase.Promoting, SitePhase.Active];

    private static readonly SitePhase[] FailoverPhases = [SitePhase.Promoting, SitePhase.Promoting, SitePhase.Active];

    /// <summary>The 30 s after which a switch is given up, and a restart.</summary>
    private static readonly TimeSpan MaxPause = TimeSpan.FromSeconds(45);

    private readonly SiteOperator _operator = new(world);
    private readonly SiteNemesis _faults = world.Faults;
    private readonly EventQueue _queue = world.Queue;

    private SiteRecord Record => world.History.Latest!;

    public void MoveAtRandom()
    {
        (Site from, Site to) = (world.Active, world.Other(world.Active));
        world.OneOf<Action>(
            () => Switch(to),
            () => Switch(to),
            () => SwitchAndCancel(to),
            () => SwitchAndLoseASite(to),
            () => (to.Ids.Length > 1 ? SwitchToBrokenSite : (Action<Site>)Switch)(to),
            () => (world.Lease == TimeSpan.Zero ? SwitchInOutage : (Action<Site>)Switch)(to),
            () => FailOver(from, to),
            () => FailOver(from, to),
            () => (world.Lease == TimeSpan.Zero ? SwitchAndResume : (Action)(() => Switch(to)))(),
            () => FailOverAndLoseNewSite(from, to))();
    }

    public void FailOverAtRandom()
    {
        (Site from, Site to) = (world.Active, world.Other(world.Active));
        world.OneOf<Action<Site, Site>>(FailOver, FailOver, FailOver, FailOverAndLoseNewSite)(from, to);
    }

    /// <summary>A switch without a former leader, which is down and alone has some acks=1 records.</summary>
    public void SwitchWithoutAFormerLeader()
    {
        Site to = world.Other(world.Active);
        _faults.LoseLeaderUntilHealed();
        world.Repeat("a switch", () => _operator.Finish(_operator.Switch(to)));
    }

    /// <summary>The store fails during the promotion, and the operator resumes the old site without it.</summary>
    public void SwitchAndResume()
    {
        world.Cover(SiteCase.OutageWhilePromoting);
        (Site from, Site to, bool isCut) = (world.Active, world.Other(world.Active), false);
        ClusterId cluster = Record.Cluster;
        _faults.AtAnyStep([SitePhase.Promoting, SitePhase.Promoting, SitePhase.Active], _ =>
        {
            _faults.CutFromStore(from);
            _faults.CutFromStore(to);
            isCut = true;
        });
        Life command = _operator.Switch(to);
        bool hasOutage = world.RunUntil(world.Options.Recovery, () => isCut);
        command.End();
        world.RunFor(TimeSpan.FromSeconds(_queue.Draw(2, 40)));
        long since = _queue.Now;
        if (!hasOutage || to.Hosts.Any(host => host.Node is { IsReady: true }))
            return;

        _faults.Lose(to);
        if (from.Hosts.Count(_operator.Resume) < from.Hosts.Length)
            return;
        if (_queue.Chance(0.5))
            world.Await("the resumed site", () => from.IsServing);
        if (_queue.Chance(0.5))
            from.Faults.CrashAll();
        world.Await("writes without the store", () => world.Ledger.IsWritableSince(since, cluster));
        if (_queue.Chance(0.5))
        {
            // Against the manual, the new site starts before the old one has cancelled the switch.
            _faults.Return(to);
            world.RunUntil(TimeSpan.FromSeconds(40), () => to.IsServing);
        }
    }

    public void ReturnWithoutFaults()
    {
        world.Cover(SiteCase.SwitchWithoutFaults);
        if (!_operator.Finish(_operator.Switch(world.East)))
            world.Findings.Add($"Refused: a switch without faults ends with: {_operator.Error}");
        world.Await("the old site to be a standby", () => world.West.Hosts.All(host => host.Node is
        { IsStandby: true, IsCaughtUp: true }));
        Settle();
    }

    /// <summary>Ends all faults, waits for a writable site and a ready standby, and checks the data.</summary>
    /// <returns>False after a violation.</returns>
    public bool Settle()
    {
        _faults.Heal();
        long healedAt = _queue.Now;
        if (!world.Await("a writable site", () => IsSettledSince(healedAt))
            || !world.Repeat("a ready standby", () => TryPrepareStandby(healedAt)))
        {
            return false;
        }

        world.Ledger.Check();
        return world.Findings.First is null;
    }

    private bool IsSettledSince(long time) =>
        world.History.Latest?.Phase == SitePhase.Active && world.Active.IsServing && world.Ledger.IsWritableSince(time);

    private bool TryPrepareStandby(long healedAt)
    {
        (SiteSurvey? survey, Site standby) = (_operator.Status(), world.Other(world.Active));
        _operator.RejoinIfRetired(survey, standby, isUrgent: false);

        // The reports of the time before the faults may still count as current.
        return SiteOperator.IsReady(survey, standby) && IsSettledSince(healedAt)
            && standby.Hosts.All(host => host.Node is { IsStandby: true, IsCaughtUp: true })
            && world.History.Points is [.., { Point.IsComplete: true } last] && last.Point.Cluster == Record.Cluster
            && last.At > healedAt + TimeSpan.TicksPerSecond;
    }

    private void Switch(Site to)
    {
        world.Cover(SiteCase.Switch);
        _faults.Plan(SwitchPhases);
        if (_queue.Chance(0.3))
            _faults.AtAnyStep([SitePhase.Requested, SitePhase.Closing], _ => _faults.LoseLeader());
        Life command = _operator.Switch(to);
        if (_queue.Chance(0.3))
            _faults.AtAnyStep(SwitchPhases, _ => command.End());
        if (!_operator.Finish(command) && _queue.Chance(0.5))
            _operator.Finish(_operator.Switch(to));
        AwaitEnd();
    }

    private void SwitchAndCancel(Site to)
    {
        world.Cover(SiteCase.Cancel);
        _faults.Plan(SwitchPhases);
        RunUntilAnyStep(SwitchPhases, _operator.Switch(to));
        _operator.Finish(_operator.Cancel());
        AwaitEnd();
    }

    private void SwitchAndLoseASite(Site to)
    {
        Site lost = world.OneOf(world.East, world.West);
        world.Cover(lost == to ? SiteCase.NewSiteLostInSwitch : SiteCase.OldSiteLostInSwitch);
        _faults.Plan(SwitchPhases);
        long intactAt = world.History.Points[^1].At;
        RunUntilAnyStep(SwitchPhases, _operator.Switch(to));
        _faults.Lose(lost);
        if (_queue.Chance(0.3))
        {
            world.Cover(SiteCase.UnreadableObjectsInSwitch);
            world.Bucket.Withhold(lost, _queue.Draw(intactAt, _queue.Now));
        }

        MakeWritable(world.Other(lost), force: false);
    }

    /// <summary>A site must serve again although the fault lasts, and without a rejoin.</summary>
    private void SwitchToBrokenSite(Site to)
    {
        Site from = world.Active;
        if (_queue.Chance(0.3))
        {
            world.Cover(SiteCase.StandbyWithoutLinks);
            _faults.CutLinks(to);
            world.RunFor(TimeSpan.FromSeconds(30));
            if (SiteOperator.IsReady(_operator.Status(), to))
                world.Findings.Add($"FalselyReady: the hosts of {to.Name} have had no links for 30 s");
        }
        else
        {
            world.Cover(SiteCase.PromotionWithoutLinks);
            _faults.At(SitePhase.Promoting, 0, _ => _faults.CutLinks(to));
            _faults.Plan(SwitchPhases);
        }

        _operator.Finish(_operator.Switch(to), TimeSpan.FromSeconds(_queue.Draw(5, 20)));
        Life? undo = world.OneOf<Func<Life?>>(
            _operator.Cancel, () => _operator.Switch(from),
            () => _operator.FailOver(new(from.Name, null, Force: false, AcceptsLoss: false)), () => null)();
        if (undo is not null)
            _operator.Finish(undo);
        _faults.Calm();
        long since = _queue.Now;
        world.Await("the switch to be undone", () => IsSettledSince(since));
    }

    private void SwitchInOutage(Site to)
    {
        world.Cover(SiteCase.OutageWhileClosing);
        long? began = null;
        _faults.At(SitePhase.Closing, 0, _ => began = _queue.Now);
        Life command = _operator.Switch(to);
        if (!world.Await("the site to close", () => began is not null))
            return;

        // The brokers announce their closure for half a second, so the last point comes later.
        world.RunFor(TimeSpan.FromMilliseconds(_queue.Draw(0, 450)));
        StoreLink[] links = [.. world.OneOf(world.Hosts, world.Active.Hosts).Select(host => host.Store)];
        _faults.StoreOutage(links, _queue.Draw(50, 70) * TimeSpan.TicksPerSecond);
        long closedAt = _queue.Now + (10 * TimeSpan.TicksPerSecond);
        if (!world.RunUntil(MaxPause, () => world.Ledger.IsWritableSince(closedAt)))
            world.Findings.Add($"LongPause: a store outage has stopped writes for {MaxPause.TotalSeconds} s");
        _operator.Finish(command);
    }

    private void FailOver(Site from, Site to)
    {
        long intactAt = world.History.Points[^1].At;
        world.RunFor(TimeSpan.FromMilliseconds(_queue.Draw(0, 12_000)));
        _faults.Plan(FailoverPhases);
        SiteCase kind = world.OneOf(
            SiteCase.FailoverFromRunningSite, SiteCase.FailoverFromSiteWithoutStore, SiteCase.FailoverFromLostSite,
            SiteCase.FailoverWithUnreadableObjects);
        world.Cover(kind);
        if (kind == SiteCase.FailoverFromSiteWithoutStore)
            _faults.CutFromStore(from);
        else if (kind != SiteCase.FailoverFromRunningSite)
            _faults.Lose(from);
        if (kind == SiteCase.FailoverWithUnreadableObjects)
            world.Bucket.Withhold(from, intactAt);
        MakeWritable(to, force: kind == SiteCase.FailoverFromRunningSite);
    }

    private void FailOverAndLoseNewSite(Site from, Site to)
    {
        world.Cover(SiteCase.NewSiteLostInFailover);
        _faults.Plan(FailoverPhases);
        RunUntilAnyStep(FailoverPhases, _operator.FailOver(new(to.Name, null, Force: true, AcceptsLoss: false)));
        _faults.Lose(to);
        MakeWritable(from, force: false);
    }

    /// <summary>The manual's procedure after the loss of the other site. The first attempt meets the faults.</summary>
    private void MakeWritable(Site site, bool force)
    {
        var request = new FailoverRequest(site.Name, null, force, AcceptsLoss: false);
        Life first = _operator.FailOver(request);
        if (_queue.Chance(0.3))
            _faults.AtAnyStep(FailoverPhases, _ => first.End());
        _operator.Finish(first, TimeSpan.FromSeconds(30));
        _faults.Calm();

        long since = _queue.Now;
        world.Repeat($"a failover to {site.Name}", () =>
        {
            bool isDone = _operator.Finish(
                Record.Site == site.Name && Record.IsSwitching ? _operator.Cancel() : _operator.FailOver(request),
                TimeSpan.FromSeconds(30));

            // The operator gives up data only after a while without success.
            if (!isDone && _queue.Now - since > 10 * TimeSpan.TicksPerSecond)
            {
                request = request with { Force = true, AcceptsLoss = true };
                _operator.RejoinIfRetired(_operator.Status(), site, isUrgent: true);
            }

            return world.Active == site && IsSettledSince(since);
        });
    }

    private void RunUntilAnyStep(SitePhase[] phases, Life command)
    {
        bool isDue = false;
        _faults.AtAnyStep(phases, _ => isDue = true);
        world.RunUntil(TimeSpan.FromSeconds(40), () => isDue);
        command.End();
    }

    /// <summary>Lets the planned faults meet the rest of a switch whose command has ended.</summary>
    private void AwaitEnd()
    {
        world.RunUntil(world.Options.Recovery, () => Record.Phase == SitePhase.Active);
        world.RunFor(TimeSpan.FromSeconds(3));
    }
}
