using Broker.Model;

namespace Broker.Protocol.Admin.Health;

/// <summary>One result of a health check.</summary>
/// <param name="Separator">Joins the cause and the remedy in one line; null if the line omits the remedy.</param>
/// <param name="Condition">Its stable name in the runbooks. Null for a note that only reports progress.</param>
internal sealed record Finding(
    FindingSeverity Severity,
    string Cause,
    string Remedy,
    string? Separator = null,
    BrokerId? Broker = null,
    string? Condition = null)
{
    /// <summary>The first affected resources that the caller may describe. May be null if there are none.</summary>
    public IReadOnlyList<AffectedResource>? Resources { get; init; }
}
