namespace Broker.Workflows.Migration;

/// <summary>What a step of a migration has to report.</summary>
internal sealed class Findings
{
    /// <summary>These decide the exit code.</summary>
    public List<string> Problems { get; } = [];

    public List<string> Notes { get; } = [];
}
