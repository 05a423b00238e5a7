using System.Collections.Immutable;
using System.Text.RegularExpressions;
using Broker.Chaos.Faults;
using Broker.Chaos.Histories;

namespace Broker.Chaos.Reports;

/// <summary>The checks that make a run inconclusive when its faults did not test anything.</summary>
internal static partial class FaultChecks
{
    private const string NoFault = "no-fault";
    private const string NoEffect = "fault-without-effect";
    private const string NoFailover = "no-failover";

    public static ImmutableArray<string> Names { get; } = [NoFault, NoEffect, NoFailover];

    public static IEnumerable<RunCheck> Of(RunFacts facts, History history, ImmutableArray<FaultWindow> faults)
    {
        if (facts.RequiresEffects && !facts.Faults.IsEmpty)
        {
            string[] none = faults.IsEmpty
                ? [$"the run ended before any of its faults ({string.Join(", ", facts.Faults)}); let it run longer"]
                : [];
            yield return Inconclusive(NoFault, "Faults were requested, but none was injected", none);
            RunCheck effects = Inconclusive(
                NoEffect, "An injected fault had no observed effect", [.. WithoutEffect(facts, faults)]);
            yield return effects with { NoEvidence = faults.IsEmpty ? "no fault was injected" : null };
        }

        if (facts.RequiresFailover)
        {
            string[] none = history.With(name => name == Functions.Failover).Any()
                ? []
                : ["no partition of the run changed its leader; stop or isolate a leader while it runs"];
            yield return Inconclusive(NoFailover, "A failover was required, but none was observed", none);
        }
    }

    private static RunCheck Inconclusive(string name, string meaning, string[] details) =>
        new(name, meaning, details.Length, details) { IsError = true };

    /// <summary>
    /// A built-in fault works alike on every broker, so one effect proves it. A scenario's command may be wrong for one
    /// host, and needs an effect on each of its targets.
    /// </summary>
    private static IEnumerable<string> WithoutEffect(RunFacts facts, ImmutableArray<FaultWindow> faults) =>
        from fault in faults
        where facts.OptionalFaults?.Contains(fault.Name) != true
        let isCommand = facts.CommandFaults?.Contains(fault.Name) == true
        from target in isCommand ? fault.Brokers.DefaultIfEmpty("") : [""]
        group fault by (fault.Name, IsCommand: isCommand, Target: target)
        into injections
        where !injections.Any(fault => HasEffectOn(fault, injections.Key.Target))
        let key = injections.Key
        where !key.IsCommand || !injections.All(WasCutShort)
            || faults.All(fault => fault.Name != key.Name || fault.Effects.IsEmpty)
        select $"'{key.Name}' was injected {Text.Times(injections.Count())}"
            + (key.Target.Length == 0 ? "" : $" on broker {key.Target}")
            + (key.IsCommand
                ? ", but no connection was lost, no leader or ISR changed, and writes were not affected. Check the "
                    + $"host and the unit in {ReportFolder.CommandsName}, or make the fault last longer"
                : FaultCatalogue.Aimed.Any(fault => fault.Name == key.Name)
                ? ", but the program did not reach its moment; if the fault applies, raise --time or --idle-timeout"
                : $" without an observed effect{DeedsOf(injections.Last())}; make it last longer, or change --target");

    /// <summary>An effect that only the clients noticed names no broker, and counts for all targets.</summary>
    private static bool HasEffectOn(FaultWindow fault, string broker) =>
        fault.Effects.Any(effect => broker == ""
            || NamedBroker().Match(effect) is not { Success: true } named || named.Groups[1].Value == broker);

    [GeneratedRegex(@"\bbroker ([0-9]+)")]
    private static partial Regex NamedBroker();

    private static bool WasCutShort(FaultWindow fault) => fault.Deeds == Functions.CutShort;

    private static string DeedsOf(FaultWindow fault) => fault.Deeds.Length == 0 ? "" : $" ({fault.Deeds})";
}
