using System.Collections.Immutable;

namespace Broker.Chaos.Network;

/// <summary>Something that is done to the packets that some brokers and the others send each other.</summary>
/// <param name="Nodes">Those some.</param>
/// <param name="Pass">When the copies of a packet go on that came at this time.</param>
internal sealed record Disturbance(ImmutableArray<int> Nodes, Func<TimeSpan, IEnumerable<TimeSpan>> Pass)
{
    public bool Concerns(int from, int to) => Nodes.Contains(from) || Nodes.Contains(to);
}
