using System.Collections.Immutable;

namespace Broker.Chaos.Histories;

/// <summary>Sends and polls. In an invocation they say what is wanted, in a completion what came of it.</summary>
internal sealed record Steps(ImmutableArray<Step> All) : OperationValue;
