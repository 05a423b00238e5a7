using System.Collections.Immutable;

namespace Broker.Chaos.Reports;

/// <summary>From when to when a fault was on.</summary>
/// <param name="Victims">Whom it hit, as the nemesis told it.</param>
/// <param name="Deeds">What it did to them and how often, where their names do not say it all.</param>
/// <param name="From">Nanoseconds since the run began.</param>
/// <param name="LongestOutage">
/// The longest time in it without an acknowledgement to a key that somebody sent to.
/// </param>
internal sealed record FaultWindow(
    string Name, string Victims, string Deeds, long From, long To, TimeSpan LongestOutage)
{
    /// <summary>The index of the operation that started it.</summary>
    public int FirstIndex { get; init; }

    /// <summary>Like <see cref="LongestOutage"/>, counting only the time in which a majority was healthy.</summary>
    public TimeSpan Failover { get; init; } = LongestOutage;

    /// <summary>Likewise, counting only the other time.</summary>
    public TimeSpan WithoutMajority { get; init; }

    /// <summary>The observations that prove that the fault took effect. Empty if there are none.</summary>
    public ImmutableArray<string> Effects { get; init; } = [];

    /// <summary>The ids of the targeted brokers. Empty if the fault had another target.</summary>
    public IEnumerable<string> Brokers =>
        Victims.Split(" (")[0].Split([' ', ','], StringSplitOptions.RemoveEmptyEntries) is
        ["broker" or "brokers", .. var ids] ? ids : [];
}
