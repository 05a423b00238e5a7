using System.Collections.Immutable;
using Broker.Chaos.Clusters;
using Broker.Chaos.Faults;
using Broker.Chaos.Programs.Aimed;
using Broker.Chaos.Scenarios;
using Broker.Chaos.Sweeps;

namespace Broker.Chaos.Runs;

/// <summary>The faults of a local run: a scenario's steps, or else a seeded schedule.</summary>
internal sealed class FaultPlan(RunOptions options)
{
    /// <summary>A run without a time limit repeats its faults while they fit into this many rounds.</summary>
    private const int UsualRounds = 8;

    private static readonly TimeSpan TimeWithoutFaults = TimeSpan.FromSeconds(45);

    private readonly ImmutableArray<Fault> _faults =
        [.. options.Faults.Where(IsScheduled).Select(FaultCatalogue.Make)];

    private readonly ImmutableArray<Fault> _throughout = [.. options.Throughout.Select(FaultCatalogue.Make)];

    /// <summary>False for a fault that is injected while the program starts.</summary>
    public static bool IsScheduled(string fault) => fault != CrashBeforeFirstCommit.FaultName;

    public async Task PrepareAsync(Rig rig)
    {
        foreach (Fault fault in _faults.Concat(_throughout))
            await fault.PrepareAsync(rig);
    }

    /// <summary>Injects faults until the plan, the time or the token ends. All are healed when it returns.</summary>
    public async Task PlayAsync(
        NodeCluster cluster, Nemesis nemesis, CommandFaults commands, Sweep? sweep, CancellationToken token)
    {
        using CancellationTokenSource end = CancellationTokenSource.CreateLinkedTokenSource(token);
        end.CancelAfter(options.Time ?? Timeout.InfiniteTimeSpan);
        Schedule schedule = new Schedule(options.Seed, _faults, options.Aims)
        {
            LongestFault = options.LongestFault,
            SustainedFault = options.SustainedFault,
            FixedDuration = options.HasLongFaults ? options.LongFault : null,
            IsSequential = options.IsSequential,
        }.With(_throughout);
        await nemesis.RunAsync(schedule.Throughout, () =>
        {
            if (sweep is not null)
                return sweep.RunAsync(end.Token);
            if (options.Scenario is { } scenario)
                return PlayAsync(scenario, cluster, nemesis, commands, end.Token);
            if (_faults.IsEmpty)
                return Deadline.SleepAsync(options.Time ?? TimeWithoutFaults, end.Token);
            bool areLong = options.HasLongFaults || _faults.Any(fault => fault.IsSustained || fault is LongOutage);
            int passes = areLong ? 1 : Math.Max(1, UsualRounds / _faults.Length);
            int rounds = options.Time is null ? passes * _faults.Length : int.MaxValue;
            return nemesis.PlayAsync(schedule.Rounds().Take(rounds), end.Token);
        });
    }

    private Task PlayAsync(
        Scenario scenario, NodeCluster cluster, Nemesis nemesis, CommandFaults commands, CancellationToken until)
    {
        Random dice = new(options.Seed);
        return scenario.PlayAsync(InjectAsync, repeatsForever: options.Time is not null, until);

        async Task<bool> InjectAsync(FaultStep step)
        {
            step = step.IsLong ? step with { Duration = options.LongFault } : step;
            step = step.Broker is { } id ? step with { Broker = cluster[id].Id } : step;
            if (step.Commands is not null)
                return await commands.InjectAsync(step, until);
            if (!IsScheduled(step.Name))
                return await Deadline.SleepAsync(step.Duration, until);
            Fault fault = _faults.First(each => each.Name == step.Name);
            Strike strike = new(fault, step.Aim ?? fault.Aims[0], dice.Next(), TimeSpan.Zero, step.Duration);
            await nemesis.StrikeAsync(strike with { Broker = step.Broker }, until);
            return true;
        }
    }
}
