using Broker.Chaos.Clusters;

namespace Broker.Chaos.Faults;

/// <summary>Brokers that are about to be hit.</summary>
/// <param name="Why">What made them the ones, for a person to read.</param>
internal sealed record Victims(IReadOnlyList<Node> Nodes, string Why)
{
    public override string ToString() => Nodes.Count == 0
        ? Why
        : $"{(Nodes.Count == 1 ? "broker" : "brokers")} {string.Join(", ", Nodes.Select(node => node.Id))} ({Why})";
}
