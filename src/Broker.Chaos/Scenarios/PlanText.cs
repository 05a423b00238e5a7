using Broker.Chaos.Commands;
using Broker.Chaos.Deployments;
using Broker.Chaos.Reports;
using Broker.Chaos.Runs;
using Broker.Chaos.Sweeps;

namespace Broker.Chaos.Scenarios;

/// <summary>What a run would do, for <c>--dry-run</c>.</summary>
internal static class PlanText
{
    public static void Write(TextWriter to, LoadOptions options)
    {
        Objectives limits = options.Objectives;
        Line("scenario", options.Scenario?.Name);
        Line("workload", $"{options.Workload}, {options.Rate} operations per second");
        Line("time", Time(options.Time));
        Line("repeat", options.Time is null ? options.Scenario?.Repeat : null);
        Line("max-lost", Count(limits.MaxLost));
        Line("max-duplicated", Count(limits.MaxDuplicated));
        Line("max-reordered", Count(limits.MaxReordered));
        Line("max-crashes", limits.MaxCrashes == 0 ? null : Count(limits.MaxCrashes));
        Line("max-write-pause", Time(limits.MaxWritePause));
        Line("max-recovery", Time(options is VerifyOptions deployed ? deployed.Recovery : limits.MaxRecovery));
        Line("max-delay", Time(limits.MaxDelay));
        if (options is RunOptions local)
        {
            Line("brokers", $"{local.Nodes}, network {local.Network}{(local.IsTiered ? ", tiered" : "")}");
            Line("built-in faults", local.AllFaults.IsEmpty ? "none" : string.Join(", ", local.AllFaults));
            Line("long faults", local.UsesLongFaults ? Time(local.LongFault) : null);
            Line("sweep", local.Sweep.IsEmpty ? null : Sweep.Describe(local));
            foreach (LinkPattern pattern in local.Sweep)
                Line("pattern", pattern);
            foreach (KeyValuePair<string, string> setting in local.EffectiveSettings)
                Line("setting", $"{setting.Key}={setting.Value}");
        }

        foreach (ScenarioStep step in options.Scenario?.Steps ?? [])
        {
            if (step is not FaultStep fault)
            {
                Line("wait", Time(step.Duration));
                continue;
            }

            string target = fault.Broker is { } id ? $"broker {id}"
                : fault.Aim is { } aim ? AimNames.NameOf(aim) : "none";
            Line("fault", $"{fault.Name}, target {target}, for {(fault.IsLong ? "long" : Time(fault.Duration))}");
            Line("  inject", fault.Commands?.Inject);
            Line("  heal", fault.Commands is null ? null : fault.Commands.Heal?.ToString() ?? "(none)");
            Line("  timeout", Time(fault.Commands?.Timeout));
        }

        void Line(string name, object? value)
        {
            if (value is not null)
                to.WriteLine($"{name}: {value}");
        }
    }

    private static string? Time(TimeSpan? time) => time is { } given ? $"{given.TotalSeconds}s" : null;

    private static string Count(int count) => count == Objectives.Any ? "any" : Text.Of(count);
}
