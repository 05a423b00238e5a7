using System.Collections.Immutable;

namespace Broker.Chaos.Faults;

/// <summary>A time in which all is left alone, then one or two faults.</summary>
internal sealed record Round(TimeSpan Quiet, ImmutableArray<Strike> Strikes);
