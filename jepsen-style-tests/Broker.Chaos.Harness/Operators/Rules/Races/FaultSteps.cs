using Broker.Chaos.Harness.Operators.Rules.Steps;
using Broker.Model;

namespace Broker.Chaos.Harness.Operators.Rules.Races;

/// <summary>Injects a fault into one broker, and counts its effects.</summary>
internal static class FaultSteps
{
    public const string Verb = "fault";
    public const string Metadata = "metadata";
    public const string LeaderChanges = "faults that changed a queue's leader";
    public const string MetadataLeaderChanges = "faults that changed the metadata leader";

    private static readonly Dictionary<string, InjectedFault> Kinds =
        Enum.GetValues<InjectedFault>().ToDictionary(NameOf);

    /// <summary>The name in the tally of the faults that took effect.</summary>
    public static string NameOf(InjectedFault fault) => $"{Verb} {fault.ToString().ToLowerInvariant()}";

    /// <exception cref="FormatException">The step names no fault.</exception>
    public static InjectedFault KindOf(Step step) => Kinds.TryGetValue($"{Verb} {step.Name}", out InjectedFault fault)
        ? fault
        : throw new FormatException($"'{step}' names no fault; use one of {string.Join(", ", Kinds.Keys)}");

    /// <summary>
    /// <c>fault KIND [of=QUEUE|metadata] [ms=MS]</c> strikes the leader of a queue or of the metadata, or any broker.
    /// </summary>
    public static async Task<bool> InjectAsync(RaceContext context, Step step)
    {
        (RuleContext rules, InjectedFault fault) = (context.Rules, KindOf(step));
        IReadOnlyList<BrokerId> brokers = rules.Transport.Kafka.Brokers;
        string? subject = step.ValueOf("of");
        BrokerId? leader = await FindLeaderAsync(context, subject);
        BrokerId victim = leader ?? brokers[context.Random.Next(brokers.Count)];
        context.Log($"{NameOf(fault)} of broker {victim}");
        if (!await rules.Transport.InjectAsync(fault, victim, TimeSpan.FromMilliseconds(step.NumberOf("ms") ?? 3000)))
            return false;

        rules.Tally.Add(NameOf(fault));
        if (leader is not null && await FindLeaderAsync(context, subject) is { } next && next != leader)
            rules.Tally.Add(subject == Metadata ? MetadataLeaderChanges : LeaderChanges);
        return true;
    }

    private static async Task<BrokerId?> FindLeaderAsync(RaceContext context, string? subject)
    {
        RuleContext rules = context.Rules;
        BrokerId? leader = await context.TryAsync<BrokerId?>(async () =>
            subject == Metadata ? await rules.Transport.FindMetadataLeaderAsync()
            : rules.View[subject ?? ""]?.Definition.Topic is { } topic ? await rules.Calls.FindLeaderAsync(topic)
            : null);
        return leader == BrokerId.None ? null : leader;
    }
}
