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

namespace Broker.Simulation.Worlds.Clusters;

/// <summary>The random operator for queue rules on three simulated brokers, without faults.</summary>
internal sealed class RuleWorld : IRuleTransport, IOperatorTransport
{
    public const string Name = "rules";

    private const int MaxShrinkRuns = 150;

    private static readonly WorldOptions Options =
        new() { HasNemesis = false, HasClients = false, HasDefaultCleanup = true, MostEvents = 10_000_000 };

    private readonly ClusterWorld _world;
    private readonly KafkaClient _client;
    private readonly RuleOperator _operator;

    private RuleWorld(int seed, Tally tally, TextWriter? lines)
    {
        _world = new ClusterWorld(seed, Options, lines);
        _client = _world.Workload.Add("operator");
        Brokers = [.. _world.Seats.Select(seat => seat.Id)];
        _operator = new RuleOperator(this, "shop", seed, tally);
    }

    public IOperatorTransport Kafka => this;

    public TimeProvider Time => _client.Time;

    public IReadOnlyList<BrokerId> Brokers { get; }

    /// <summary>Runs the sequence of a seed. If it fails, shrinks it, unless the run is traced.</summary>
    public static WorldOutcome Search(int seed, Tally tally, TextWriter? lines = null)
    {
        Step[] steps = new RuleGenerator(seed).Draw();
        var world = new RuleWorld(seed, tally, lines);
        WorldOutcome outcome = world.Run(steps);
        if (outcome.Finding is null)
            return outcome;

        var shrinker = new Shrinker(
            steps[..world._operator.Started], outcome.Finding,
            shorter => Task.FromResult(Replay(seed, shorter, new()).Finding));
        shrinker.ShrinkAsync(lines is null ? MaxShrinkRuns : 0).GetAwaiter().GetResult();
        return outcome with { Finding = shrinker.Report($"scripts/simulate --world {Name} {seed}") };
    }

    public static WorldOutcome Replay(int seed, Step[] steps, Tally tally, TextWriter? lines = null) =>
        new RuleWorld(seed, tally, lines).Run(steps);

    public Task<TResponse?> SendAsync<TResponse>(
        int lane, BrokerId broker, IRequestFor<TResponse> request, short version)
        where TResponse : class, IResponse, new() => _client.TryAskAsync(broker, request, version);

    public async Task<List<QueuedMessage>?> TakeAsync(string host, string queue, int maxMessages, Settling outcome)
    {
        BrokerSeat seat = _world.Seat(_client.AnyBroker());
        TaskCompletionSource<Task<List<QueuedMessage>?>> started = new();
        _world.Queue.After(1, seat.Life, "take", () =>
            started.SetResult(ChannelTaker.TakeAsync(seat.Node!.Host!, host, queue, maxMessages, outcome)));
        return await await started.Task;
    }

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

    public void InjectFault(BrokerId broker) => throw new NotSupportedException("This scenario has no faults.");

    public void Log(string line) => _client.Note(line);

    private WorldOutcome Run(Step[] steps)
    {
        try
        {
            string? finding = null;
            _world.StartAll();
            _world.RunUntil(Options.Recovery, _world.AllReady);
            Task running = _client.Begin(async () => finding = await _operator.RunAsync(steps));
            while (!running.IsCompleted && _world.Findings.First is null)
                _world.RunFor(TimeSpan.FromMilliseconds(100));
            return new(
                finding ?? _world.Findings.First, $"{_world.Queue.Trace.Hash:x16} {_world.Queue.Executed} events: ");
        }
        finally
        {
            _world.End();
        }
    }
}
