namespace Broker.TestRunner;

/// <summary>A mistake in the options or in a file of the checkout. The message has the cause and the remedy.</summary>
internal sealed class UsageException(string message, int exitCode = 1) : Exception(message)
{
    public int ExitCode => exitCode;
}
