using System.Collections.Immutable;

namespace Broker.Chaos.Checkers;

/// <summary>All that one checker found.</summary>
/// <param name="Count">
/// How many anomalies there are; <see cref="Judge.CountLimit"/> says that there may be more.
/// </param>
/// <param name="Examples">The first of them.</param>
/// <param name="Allowed">Why it is no failure; null if it is one.</param>
internal sealed record Finding(string Name, int Count, ImmutableArray<Anomaly> Examples, string? Allowed)
{
    /// <summary>Whether it means that the test was not carried out, not that its subject is at fault.</summary>
    public bool IsError { get; init; }
}
