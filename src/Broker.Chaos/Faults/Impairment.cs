using Broker.Chaos.Network;

namespace Broker.Chaos.Faults;

/// <summary>What an active fault takes away from a healthy majority.</summary>
/// <param name="Count">How many brokers do not count at a time.</param>
/// <param name="Among">The brokers that those may be.</param>
/// <param name="Links">The links that carry nothing, or that exceed the promised round trip.</param>
internal sealed record Impairment(int Count, IReadOnlyCollection<int> Among, IReadOnlyCollection<Link> Links)
{
    public static Impairment Of(Fault fault, IReadOnlyCollection<int> victims, int brokers)
    {
        int count = fault.Impairs(victims.Count, brokers);
        return new(count, count > victims.Count ? [.. Enumerable.Range(1, brokers)] : victims, fault.BrokenLinks);
    }
}
