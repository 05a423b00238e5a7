namespace Broker.Chaos.Reports;

/// <summary>A situation that a run can put its subject in, and how often that was observed.</summary>
/// <param name="Name">A noun phrase, such as "leader change" or "rebalance".</param>
/// <param name="Remedy">The option that would cover it, or why it does not apply. Shown if it never occurred.</param>
internal sealed record Exercise(string Name, int Times, string Remedy);
