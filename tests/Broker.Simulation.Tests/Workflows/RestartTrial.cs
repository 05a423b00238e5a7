using Broker.Client;
using Broker.Simulation.Worlds.Sites;
using Broker.Workflows.Deployment.Restarting;

namespace Broker.Simulation.Tests.Workflows;

/// <summary><c>deploy restart</c> of the target, with a command that kills and starts a broker.</summary>
internal sealed class RestartTrial(WorkflowWorld world, string prefix) : Trial(world, prefix), IHostCommand
{
    private readonly HashSet<SiteMachine> _restarted = [];
    private SiteMachine? _ignoring;
    private SiteMachine? _failed;
    private int _commands;

    public override Dictionary<string, Func<Task>> Disturbances => new()
    {
        ["lose a broker"] = () => Apply(() => (_failed = _restarted.FirstOrDefault() ?? Hosts[^1]).Kill()),
        ["break the command of a host"] = () => Apply(() => _ignoring = Hosts[^1]),
        ["add a broker"] = async () =>
        {
            SiteMachine spare = Target.Site.Hosts[^1];
            spare.Start();
            while (spare.Node is not { IsReady: true })
                await Task.Delay(TimeSpan.FromMilliseconds(100), Target.Admin.Options.Clock);
        },
    };

    /// <summary>Those that have ever run.</summary>
    private SiteMachine[] Hosts => Array.FindAll(Target.Site.Hosts, host => host.Lives > 0);

    public override void Prepare()
    {
        Array.ForEach(Hosts, host => host.Start());
        AfterKill();
        World.Do(async () =>
        {
            await Target.CreateAsync(Prefix, partitions: 3);
            await Target.ProduceAsync(Prefix, 0, 2);
        });
    }

    public string[] For(BrokerDescription broker) => ["restart", $"{broker.Id}"];

    public Task<int> RunAsync(BrokerDescription broker, CancellationToken token)
    {
        SiteMachine host = Target.Site.Host(broker.Id);
        _commands++;
        if (Hosts.FirstOrDefault(each => !each.IsUp && each != _failed) is { } down)
            World.Findings.Add($"Outage: {host.Name} is restarted while {down.Name} is down");
        if (host != _ignoring)
        {
            host.Kill();
            _restarted.Add(host);
            World.Queue.After(World.Queue.Draw(0, 2 * TimeSpan.TicksPerSecond), World.Queue.World, "start", host.Start);
        }

        return Task.FromResult(0);
    }

    protected override async Task<bool> RunAsync(ClientProcess process)
    {
        await using BrokerClient client = process.Connect(Target.Site);
        RollingRestart restart = new(client, this, TimeSpan.FromSeconds(20), process.Report);
        await restart.PlanAsync(null, default);
        await restart.RunAsync(default);
        return true;
    }

    // A run refuses to begin while a broker is down.
    protected override void AfterKill() => World.Require(
        World.Await("the brokers", () => Hosts.All(host => host.Node is { IsReady: true })), null);

    protected override string Progress() => $"{_commands}";

    protected override IEnumerable<(string Expected, string Actual)> Observe() => Hosts.Select(host =>
        ($"{host.Name}: ready", _restarted.Contains(host) ? host.Describe() : $"{host.Name}: not restarted"));

    private static Task Apply(Action change)
    {
        change();
        return Task.CompletedTask;
    }
}
