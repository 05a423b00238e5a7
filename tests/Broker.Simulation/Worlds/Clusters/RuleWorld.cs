using System.Text.Json.Nodes;
using Broker.Chaos.Harness.Operators;
using Broker.Chaos.Harness.Operators.Rules;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Server.Discarding;
using Broker.Simulation.Clients;
using Broker.Simulation.Clients.Queues;
using Broker.Simulation.Running;
using Broker.Simulation.Worlds.Pairs;

namespace Broker.Simulation.Worlds.Clusters;

/// <summary>The random operator for queue rules on three simulated brokers. Its steps inject the faults.</summary>
internal sealed class RuleWorld : IRuleTransport, IOperatorTransport
{
    public const string Name = "rules";

    private const int MaxShrinkRuns = 150;

    private static readonly WorldOptions Options =
        new() { HasNemesis = false, HasClients = false, HasDefaultCleanup = true, MostEvents = 10_000_000 };

    private readonly ClusterWorld _world;
    private readonly KafkaClient _client;
    private readonly RuleFaults _faults;

    private RuleWorld(int seed, Step[] steps, TextWriter? lines)
    {
        // The pairs wait for the cleaner, which applies a new rule to an idle queue.
        WorldOptions options =
            Options with { HasTiering = PairSearch.NeedsBackups(steps), HasDefaultCleanup = !HasPairs(steps) };
        _world = new ClusterWorld(seed, options, lines);
        _world.Bucket?.HasBackups = true;
        _world.Bucket?.Backup = new() { Interval = TimeSpan.FromSeconds(2), RetainedPoints = 10 };
        _client = _world.Workload.Add("operator");
        Brokers = [.. _world.Seats.Select(seat => seat.Id)];
        _faults = new RuleFaults(_world, _client.Time);
    }

    public IOperatorTransport Kafka => this;

    public TimeProvider Time => _client.Time;

    public IReadOnlyList<BrokerId> Brokers { get; }

    /// <exception cref="FormatException">A step is not understood.</exception>
    public static Step[] Parse(string sequence) => PairSearch.Parse(sequence) ?? RuleSearch.Parse(sequence);

    /// <summary>Runs the sequence of a seed. If it fails, shrinks it, unless the run is traced.</summary>
    public static WorldOutcome Search(int seed, Tally tally, TextWriter? lines = null) =>
        Search(seed, RuleSearch.Draw(seed), tally, lines);

    /// <summary>Runs a sequence. If it fails, shrinks it, unless the run is traced.</summary>
    public static WorldOutcome Search(int seed, Step[] steps, Tally tally, TextWriter? lines = null)
    {
        (SequenceResult result, string story) = new RuleWorld(seed, steps, lines).Run(steps, tally);
        if (result.Violation is null)
            return new(null, story);

        Task<string> report = RuleSearch.ShrinkAsync(
            steps, result, shorter => Task.FromResult(Replay(seed, shorter, new()).Finding),
            lines is null ? MaxShrinkRuns : 0, $"scripts/simulate --world {Name} {seed}");
        return new(report.GetAwaiter().GetResult(), story);
    }

    public static WorldOutcome Replay(int seed, Step[] steps, Tally tally, TextWriter? lines = null)
    {
        (SequenceResult result, string story) = new RuleWorld(seed, steps, lines).Run(steps, tally);
        return new(result.Violation, story);
    }

    public Task<TResponse?> SendAsync<TResponse>(
        int lane, BrokerId broker, IRequestFor<TResponse> request, short version)
        where TResponse : class, IResponse, new() => _client.TryAskAsync(broker, request, version);

    public Task<IRuleChannel> OpenChannelAsync(string host) =>
        SimulatedChannel.OpenAsync(_client, _world.Seat(_client.AnyBroker()), host);

    public Task<bool> InjectAsync(InjectedFault fault, BrokerId broker, TimeSpan duration) =>
        _faults.InjectAsync(fault, _world.Seat(broker), duration);

    public Task<BrokerId> FindMetadataLeaderAsync() => Task.FromResult(_world.MetadataLeader);

    public Task<IReadOnlyDictionary<string, long>?> CountDeletedAsync() =>
        Task.FromResult<IReadOnlyDictionary<string, long>?>(DiscardReason.All.ToDictionary(
            reason => reason.Name,
            reason => _world.Seats.Sum(seat => seat.Node!.Replicas!.Discards.Gate.Log.TotalOf(reason))));

    public Task<(bool IsSuccess, JsonNode? Body)?> CallRegistryAsync(HttpMethod method, string path, string? body) =>
        Task.FromResult<(bool, JsonNode?)?>(null);

    public Task<IOperatorTransport?> AddUserAsync(string name, IReadOnlyList<AclBinding> acls) =>
        Task.FromResult<IOperatorTransport?>(null);

    public Task<int?> RegisterAsync(string subject) => Task.FromResult<int?>(null);

    public Task DeleteSubjectsAsync(string prefix) => Task.CompletedTask;

    public void InjectFault(BrokerId broker) => throw new NotSupportedException("Steps name their faults.");

    public void Log(string line) => _client.Note(line);

    private static bool HasPairs(Step[] steps) => steps is [{ Text: PairSearch.Header }, ..];

    private (SequenceResult Result, string Story) Run(Step[] steps, Tally tally)
    {
        try
        {
            SequenceResult result = new(null, steps.Length);
            _world.StartAll();
            _world.RunUntil(Options.Recovery, _world.AllReady);
            Task running = _client.Begin(async () => result = await (HasPairs(steps)
                ? new PairSearch(_world, _client, tally).RunAsync(steps)
                : RuleSearch.RunAsync(this, "shop", _world.Seed, steps, tally)));
            while (!running.IsCompleted && _world.Findings.First is null)
                _world.RunFor(TimeSpan.FromMilliseconds(100));
            return (
                result with { Violation = result.Violation ?? _world.Findings.First },
                $"{_world.Queue.Trace.Hash:x16} {_world.Queue.Executed} events: ");
        }
        finally
        {
            _world.End();
        }
    }
}
