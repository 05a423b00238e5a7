using System.Collections.Immutable;

namespace Broker.Chaos.Histories;

/// <summary>Keys: each stands for one partition of one topic.</summary>
/// <param name="FromBeginning">The readers begin with the first record, as in the final reads.</param>
internal sealed record Keys(ImmutableArray<int> All, bool FromBeginning = false) : OperationValue;
