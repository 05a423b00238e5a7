using System.Collections.Immutable;
using Broker.Chaos.Histories;

namespace Broker.Chaos.Checkers;

/// <summary>Something that must not happen, and did.</summary>
/// <param name="Name">The checker's.</param>
/// <param name="What">One sentence with keys, offsets and values.</param>
/// <param name="Proof">The operations that show it, few enough to be read.</param>
internal sealed record Anomaly(string Name, string What, ImmutableArray<Operation> Proof);
