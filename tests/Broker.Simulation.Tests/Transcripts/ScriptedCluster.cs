using System.Globalization;
using Broker.Model;
using Broker.Server.Configuration;
using Broker.Simulation.Disks;
using Broker.Simulation.Worlds;
using Broker.Simulation.Worlds.Clusters;

namespace Broker.Simulation.Tests.Transcripts;

/// <summary>
/// The commands of a transcript that start the cluster and inject faults. Brokers 1 to 3 are the metadata voters.
/// <see cref="ScriptedClients"/> has the other commands.
/// </summary>
internal sealed class ScriptedCluster(int seed) : IDisposable
{
    private static readonly string[] ShownConditions =
        ["broker_isolated", "data_rolled_back", "history_diverged", "link_down", "quorum_lost"];

    private readonly Dictionary<BrokerId, SimulatedFileSystem> _snapshots = [];
    private ClusterWorld _world = null!;
    private ScriptedClients _clients = null!;

    public string? Violation => _world.Findings.First;

    public static BrokerId[] IdsOf(string list) =>
        [.. list.Split(',').Select(id => new BrokerId(int.Parse(id, CultureInfo.InvariantCulture)))];

    public IEnumerable<string> Run(string[] command) => command switch
    {
        ["cluster", "of", var size, .. var settings] => Do(() => Create(IdsOf(size)[0].Value, settings)),
        ["wait", var seconds, "s"] => Do(() => _world.RunFor(SecondsOf(seconds))),
        ["start", var ids] => Each(ids, seat => seat.Start()),
        ["stop", var ids] => Each(ids, Stop),
        ["kill", var ids] => Each(ids, seat => seat.Kill()),
        ["kill", var ids, "closing", "connections"] => Each(ids, seat => Kill(seat, resetChance: 0)),
        ["kill", var ids, "resetting", "connections"] => Each(ids, seat => Kill(seat, resetChance: 1)),
        ["power-off", var ids] => Each(ids, seat => seat.PowerOff()),
        ["pause", var ids, "for", var seconds, "s"] =>
            Each(ids, seat => seat.Life.PausedUntil = _world.Queue.Now + SecondsOf(seconds).Ticks),
        ["cut", var near, "from", var far] => Each(near, one => Each(far, other => Cut(one.Id, other.Id))),
        ["heal"] => Do(_world.Network.MendAll),
        ["snapshot", var ids] => Each(ids, seat => _snapshots[seat.Id] = seat.Disk.Durable()),
        ["restore", var ids] => Each(ids, seat => _world.Losses.RollBack(seat, _snapshots[seat.Id])),
        ["wipe", var ids] => Each(ids, _world.Losses.Wipe),
        ["status", var ids] => [.. IdsOf(ids).Select(id => $"{id}: {StatusOf(_world.Seat(id))}")],
        ["replicas", "on", var id] => [ReplicasOn(_world.Seat(IdsOf(id)[0]))],
        _ => [_clients.Run(command)],
    };

    public string? Conclude()
    {
        _world.Network.MendAll();
        _world.Workload.UseOnly(_world.Seats.Select(seat => seat.Id));
        return _world.Converge("after the transcript");
    }

    public void Dispose() => _world?.End();

    private static TimeSpan SecondsOf(string text) =>
        TimeSpan.FromSeconds(double.Parse(text, CultureInfo.InvariantCulture));

    private static string[] Do(Action action)
    {
        action();
        return [];
    }

    private static string StatusOf(BrokerSeat seat)
    {
        if (!seat.IsReady)
            return seat.IsUp ? "starting" : "down";

        IEnumerable<string> kinds = seat.Node!.Services!.Health.Current().Select(condition => condition.Kind);
        string readiness = seat.Node.IsCaughtUp ? "ready" : "not ready";
        return string.Join(", ", ShownConditions.Intersect(kinds).Prepend(readiness));
    }

    private string[] Each(string ids, Action<BrokerSeat> action) =>
        Do(() => Array.ForEach(IdsOf(ids), id => action(_world.Seat(id))));

    private void Create(int brokers, string[] settings)
    {
        var options = new WorldOptions
        {
            Brokers = brokers,
            HasNemesis = false,
            HasClients = false,
            HasAcls = true,
            Settings = [.. settings.Where(each => each.Contains('='))],
        };
        _world = new ClusterWorld(seed, options)
        {
            Leadership = new LeadershipOptions
            {
                IsRebalanced = settings.Contains("rebalancing"),
                RebalanceDelay = TimeSpan.FromSeconds(5),
                RebalanceRate = 10,
            },
        };
        _clients = new ScriptedClients(_world);
        _world.StartAll();
        _world.RunUntil(options.Recovery, _world.AllReady);
    }

    private void Stop(BrokerSeat seat)
    {
        seat.Stop();
        _world.RunUntil(_world.Options.Recovery, () => !seat.IsUp);
    }

    // A plain kill closes or resets each connection at random. Only a closed one shows a peer that the process exited.
    private void Kill(BrokerSeat seat, double resetChance)
    {
        double before = _world.Network.ResetChance;
        _world.Network.ResetChance = resetChance;
        seat.Kill();
        _world.Network.ResetChance = before;
    }

    private void Cut(BrokerId one, BrokerId other)
    {
        _world.Network.Cut(one, other);
        _world.Network.Cut(other, one);
    }

    private string ReplicasOn(BrokerSeat seat)
    {
        IReadOnlyList<string> stored = seat.Disk.Present().ListDirectories("/data/topics");
        return ScriptedClients.ListOf(
            _world.Workload.Topics.Where(topic => stored.Contains($"{topic.Id}")).Select(topic => topic.Name));
    }
}
