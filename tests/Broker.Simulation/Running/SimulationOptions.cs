using System.Globalization;
using Broker.Chaos.Harness.Operators;
using Broker.Simulation.Worlds.Clusters;

namespace Broker.Simulation.Running;

/// <summary>What the command line asks for.</summary>
internal sealed record SimulationOptions
{
    public static readonly string Usage = $"""
        usage: scripts/simulate [--world {WorldKind.Names}] SEED [--trace] [--seeds N]
               scripts/simulate --hours H [--first SEED] [--world NAME]... [--threads N]

          SEED         run this seed, and print its trace hash and any violation
          --world      the scenario. replica (default): replication on three brokers; relaxed: the same with
                       relaxed groups; cluster: whole brokers, and clients; losses: disks lose data;
                       groups: offsets are committed and fetched; configs: topics' configs are changed; transactions:
                       clients write in them; compaction: logs are compacted all the time;
                       queues: a share group with retries and dead letters; jobs: the same, acknowledged in
                       transactions; moves: four brokers, and replicas that move; gone: one of the four is lost;
                       draining: brokers are decommissioned; raft, raft-members, raft-sleep, raft-relaxed: the
                       consensus core alone, with members that change, with groups that sleep, with relaxed ones;
                       raft-torn: with torn log tails; operator: random admin operations; rules: random changes of
                       the rules and routes of AMQP queues, on even seeds with faults and overlapping steps; sites:
                       switches and failovers between two sites
          --steps      with --world operator or rules: run this sequence instead of the seed's, and do not shrink it
          --trace      print every event
          --seeds N    run N seeds, starting at SEED
          --hours H    a soak test: run consecutive seeds of all (or the named) scenarios for H hours, each for an
                       equal share of the time; prints progress every minute. Ctrl-C stops it and prints totals.
          --first      the first seed of each scenario in a soak (1000000)
          --threads    the number of parallel runs in a soak (all cores)

        Exits with 1 if a violation was found, and with 2 on a usage error.
        """;

    public IReadOnlyList<WorldKind> Worlds { get; init; } = [];

    public int First { get; init; } = 1;

    public int Seeds { get; init; } = 1;

    public bool Trace { get; init; }

    /// <summary>Null: no soak.</summary>
    public TimeSpan? Time { get; init; }

    public int Threads { get; init; } = Environment.ProcessorCount;

    private string? Steps { get; init; }

    /// <exception cref="FormatException">It is not to be understood; the message says why.</exception>
    public static SimulationOptions Parse(IReadOnlyList<string> arguments)
    {
        var options = new SimulationOptions { First = -1 };
        for (int i = 0; i < arguments.Count; i++)
        {
            string name = arguments[i];
            string Value() => i + 1 < arguments.Count
                ? arguments[++i] : throw new FormatException($"{name} needs a value");
            options = name switch
            {
                "--trace" => options with { Trace = true },
                "--seeds" => options with { Seeds = Number(name, Value(), 1) },
                "--world" => options with { Worlds = [.. options.Worlds, Kind(Value())] },
                "--steps" => options with { Steps = Value() },
                "--hours" => options with { Time = Hours(Value()) },
                "--threads" => options with { Threads = Number(name, Value(), 1) },
                "--first" => options with { First = Number(name, Value(), 0) },
                _ => options with { First = Number("a seed", name, 0) },
            };
        }

        return options.Complete();
    }

    private static WorldKind Kind(string name) => WorldKind.All.FirstOrDefault(kind => kind.Name == name)
        ?? throw new FormatException($"unknown --world '{name}'; use one of {WorldKind.Names}");

    private static int Number(string name, string text, int least) =>
        int.TryParse(text, CultureInfo.InvariantCulture, out int value) && value >= least
            ? value
            : throw new FormatException($"'{text}' is invalid for {name}: use an integer of at least {least}");

    private static TimeSpan Hours(string text) =>
        double.TryParse(text, CultureInfo.InvariantCulture, out double hours) && hours is > 0 and < 10_000
            ? TimeSpan.FromHours(hours)
            : throw new FormatException($"'{text}' is invalid for --hours: use a number above 0");

    private SimulationOptions Complete()
    {
        if (Time is not null && (Trace || Seeds != 1))
            throw new FormatException("--hours cannot be combined with --trace or --seeds");

        if (Steps is { } steps)
        {
            WorldKind replay = Worlds switch
            {
                [{ Name: "operator" } kind] when Step.Parse(steps) is var parsed =>
                    kind with { Run = (seed, lines) => OperatorWorld.Replay(seed, parsed, new(), lines) },
                [{ Name: RuleWorld.Name } kind] when RuleWorld.Parse(steps) is var parsed =>
                    kind with { Run = (seed, lines) => RuleWorld.Replay(seed, parsed, new(), lines) },
                _ => throw new FormatException("--steps needs --world operator or --world rules"),
            };
            return (this with { Steps = null, Worlds = [replay] }).Complete();
        }

        bool isSoak = Time is not null;
        return this with
        {
            First = First >= 0 ? First : isSoak ? 1_000_000 : 1,
            Worlds = Worlds.Count > 0 ? Worlds : isSoak ? WorldKind.All : [WorldKind.All[0]],
        };
    }
}
