namespace Broker.Workflows;

/// <summary>What was asked for on the command line makes no sense; the message says what would.</summary>
internal sealed class UsageException(params IReadOnlyList<string> lines) : Exception(string.Join('\n', lines))
{
    public IReadOnlyList<string> Lines { get; } = lines;
}
