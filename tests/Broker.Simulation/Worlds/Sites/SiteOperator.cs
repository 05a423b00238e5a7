using Broker.Model;
using Broker.Server;
using Broker.Server.Controller.Copies;
using Broker.Simulation.Disks;
using Broker.Simulation.Time;
using Broker.Storage;
using Broker.Tiering.Sites;
using Broker.Tiering.Stores;

namespace Broker.Simulation.Worlds.Sites;

/// <summary>The <c>broker site</c> commands, each in a process of its own, and the manual's procedures.</summary>
internal sealed class SiteOperator(SiteWorld world)
{
    private static readonly CancellationToken Never = CancellationToken.None;

    /// <summary>Why the last command that has ended failed; null if it succeeded.</summary>
    public string? Error { get; private set; }

    public Life Switch(Site to) =>
        Start($"switch --to {to.Name}", command => command.Sites.SwitchAsync(to.Name, Never));

    public Life Cancel() => Start("cancel", command => command.Sites.CancelAsync("the operator cancelled it", Never));

    /// <summary>The operator always says that the old site is stopped, even if it is only cut off.</summary>
    public Life FailOver(FailoverRequest request) => Start(
        $"{request}", command => command.Sites.FailOverAsync(request with { IsOldSiteStopped = true }, Never));

    /// <summary>Waits for a command, and interrupts it after the limit. True if it has succeeded.</summary>
    public bool Finish(Life command, TimeSpan? limit = null)
    {
        Error = "it was interrupted";
        world.RunUntil(limit ?? world.Options.Recovery, () => !command.IsAlive);
        command.End();
        return Error is null;
    }

    /// <summary>Null if the command fails.</summary>
    public SiteSurvey? Status()
    {
        SiteSurvey? survey = null;
        Finish(Start("status", async command => survey = await command.Sites.SurveyAsync(Never)));
        return survey;
    }

    public static bool IsReady(SiteSurvey? survey, Site standby) =>
        survey?.Standbys.Any(each => each.Name == standby.Name) == true
        && SiteOperations.FindSwitchProblem(survey, standby.Name) is null;

    /// <summary>Once all hosts of the site have left their cluster, rescues and rejoins the retired ones.</summary>
    /// <param name="isUrgent">Includes the hosts that would rejoin by themselves after the next backup point.</param>
    public void RejoinIfRetired(SiteSurvey? survey, Site site, bool isUrgent)
    {
        HostReport[] reports = [.. survey?.Standbys.FirstOrDefault(each => each.Name == site.Name)?.Hosts ?? []];
        SiteMachine[] retired =
        [
            .. from report in reports
               where report is { Role: HostRole.Retired, IsCurrent: true }
               where isUrgent || report.Problem?.Contains("broker site rejoin", StringComparison.Ordinal) == true
               select site.Host(report.Broker),
        ];
        if (retired.Length == 0 || !site.Hosts.All(host => host.Node is { IsStandby: true }) || !Rescue(site))
            return;

        foreach (SiteMachine host in retired)
        {
            if (Rejoin(host, acceptsLoss: false))
                continue;
            world.Ledger.Erasures.Consented = host;
            Rejoin(host, acceptsLoss: true);
            world.Ledger.Erasures.Consented = null;
        }
    }

    /// <summary><c>broker site cancel --force</c> without the store. False if no move has stopped the host.</summary>
    public bool Resume(SiteMachine host)
    {
        bool isStopped = false;
        Finish(Start($"cancel --force on {host.Name}", command =>
        {
            var directory = new SiteDirectory(host.Options, host.EnvironmentOf(command.Life));
            isStopped = directory.StoppedBy is not null;
            if (isStopped)
            {
                world.Ledger.Resumed.Add(directory.Record!.Cluster);
                directory.RequestResume();
            }

            return Task.CompletedTask;
        }));
        return isStopped;
    }

    private bool Rejoin(SiteMachine host, bool acceptsLoss) =>
        Finish(Start($"rejoin on {host.Name}{(acceptsLoss ? " --accept-data-loss" : "")}", command =>
        {
            BrokerEnvironment environment = host.EnvironmentOf(command.Life);
            return new SiteRejoin(command.Store, new(host.Options, environment), environment.Time)
                .EraseAsync(acceptsLoss, Never);
        }));

    private bool Rescue(Site site)
    {
        Dictionary<string, IFileSystem> disks = site.Hosts
            .Where(host => host.Disk.FileExists($"{SiteMachine.Root}/{ImageCopyFile.Name}"))
            .ToDictionary(host => $"/{host.Name}", IFileSystem (host) => host.Disk.Present());
        return disks.Count == 0 || Finish(Start($"rescue {string.Join(' ', disks.Keys)}", async command =>
        {
            LostRecords lost = await LostRecords.OpenAsync(
                new MountedDisks(disks), command.Store, [.. disks.Keys.Select(disk => disk + SiteMachine.Root)], Never);
            foreach ((TopicPartition _, ReadOnlyMemory<byte> batch) in lost.Read(null))
                world.Ledger.Rescued.UnionWith(SiteClients.KeysOf(batch));
        }));
    }

    /// <summary>Returns the process, which is alive until the command ends.</summary>
    private Life Start(string name, Func<Command, Task> run)
    {
        var life = new Life("operator", world.Queue);
        var time = new SimulatedTime(world.Queue, life);
        var random = new Random(world.Queue.Random.Next());
        IObjectStore link = world.Bucket.Open(world.Faults.OperatorLink, time);
        var store = new ResilientStore(link, world.East.Hosts[0].Options.RemoteStorage, time, random);
        world.Note(name);
        world.Queue.After(1, life, "command", () => _ = RunAsync());
        return life;

        async Task RunAsync()
        {
            try
            {
                await run(new(new SiteOperations(store, time, random), store, life));
                Error = null;
            }
            catch (IOException failure)
            {
                world.Note($"{name} fails: {Error = failure.Message}");
            }
            catch (Exception failure)
            {
                world.Findings.Add($"{name} crashes: {failure}");
            }

            life.End();
        }
    }

    private sealed record Command(SiteOperations Sites, IObjectStore Store, Life Life);
}
