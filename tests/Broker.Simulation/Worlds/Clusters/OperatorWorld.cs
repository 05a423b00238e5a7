using Broker.Chaos.Harness.Operators;
using Broker.Model;
using Broker.Protocol;
using Broker.Simulation.Clients;
using Broker.Simulation.Running;
using Broker.Simulation.Time;

namespace Broker.Simulation.Worlds.Clusters;

/// <summary>The random operator on four simulated brokers with backups. Its steps decide when faults start.</summary>
internal sealed class OperatorWorld : IOperatorTransport
{
    private const long Millisecond = EventQueue.TicksPerMillisecond;
    private const int MaxShrinkRuns = 150;

    private static readonly WorldOptions Options =
        new() { Brokers = 4, HasTiering = true, HasLosses = false, MostEvents = 10_000_000 };

    private readonly ClusterWorld _world;
    private readonly KafkaClient[] _lanes;
    private readonly RandomOperator _operator;
    private bool _hasFaults;

    private OperatorWorld(int seed, Tally tally, TextWriter? lines)
    {
        _world = new ClusterWorld(seed, Options, lines);
        _world.Bucket!.HasBackups = true;
        _world.Bucket.Backup = new() { Interval = TimeSpan.FromSeconds(3), RetainedPoints = 1000 };
        _lanes = [_world.Workload.Add("operator"), _world.Workload.Add("load")];
        Brokers = [.. _world.Seats.Select(seat => seat.Id)];
        _operator = new RandomOperator(this, "op.", seed, tally);
    }

    public TimeProvider Time => _lanes[0].Time;

    public IReadOnlyList<BrokerId> Brokers { get; }

    /// <summary>Runs the sequence of a seed. If it fails, shrinks it, unless the run is traced.</summary>
    public static WorldOutcome Search(int seed, Tally tally, TextWriter? lines = null)
    {
        Step[] steps = new StepGenerator(seed).Draw();
        var world = new OperatorWorld(seed, tally, lines);
        WorldOutcome outcome = world.Run(steps, tally);
        if (outcome.Finding is null)
            return outcome;

        var shrinker = new Shrinker(
            steps[..world._operator.Started], outcome.Finding,
            shorter => Task.FromResult(Replay(seed, shorter, new()).Finding));
        shrinker.ShrinkAsync(lines is null ? MaxShrinkRuns : 0).GetAwaiter().GetResult();
        return outcome with { Finding = shrinker.Report(seed) };
    }

    public static WorldOutcome Replay(int seed, Step[] steps, Tally tally, TextWriter? lines = null) =>
        new OperatorWorld(seed, tally, lines).Run(steps, tally);

    public Task<TResponse?> SendAsync<TResponse>(
        int lane, BrokerId broker, IRequestFor<TResponse> request, short version)
        where TResponse : class, IResponse, new() => _lanes[lane].TryAskAsync(broker, request, version);

    public Task<int?> RegisterAsync(string subject) => Task.FromResult<int?>(null);

    public Task DeleteSubjectsAsync(string prefix) => Task.CompletedTask;

    public void Log(string line) => _lanes[0].Note(line);

    public void InjectFault(BrokerId broker)
    {
        EventQueue queue = _world.Queue;
        if (!_hasFaults)
        {
            _hasFaults = true;
            _world.Faults.Begin();
            queue.After(queue.Draw(1000, 5000) * Millisecond, queue.World, "heal", () =>
            {
                _hasFaults = false;
                _world.Faults.Heal();
            });
        }

        queue.After(queue.Draw(1, 30 * Millisecond), queue.World, "strike", () => _world.Faults.Interrupt(broker));
    }

    private WorldOutcome Run(Step[] steps, Tally tally)
    {
        try
        {
            string? finding = null;
            _world.StartAll();
            _world.RunUntil(Options.Recovery, _world.AllReady);
            Task running = _lanes[0].Begin(async () => finding = await _operator.RunAsync(steps));
            while ((!running.IsCompleted || _hasFaults) && _world.Findings.First is null)
            {
                _world.RunFor(TimeSpan.FromMilliseconds(500));

                // A broker may exit after the end of the fault that stopped it.
                foreach (BrokerSeat seat in _hasFaults ? [] : _world.Seats)
                    seat.Start();
            }

            // The conclusion cuts the power and compares all replicas, including those of restored topics.
            finding ??= _world.Findings.First ?? _world.Conclude();
            return new(finding, $"{_world.Queue.Trace.Hash:x16} {_world.Queue.Executed} events, "
                + $"{tally[Tally.Acknowledged]} acknowledged, {tally[Tally.GivenUp]} given up: ");
        }
        finally
        {
            _world.End();
        }
    }
}
