using Broker.Protocol;

namespace Broker.Chaos.Harness.Operators;

/// <summary>A law is broken. The message starts with the kind of violation and a colon.</summary>
internal sealed class ViolationException(string kind, string detail) : Exception($"{kind}: {detail}");

/// <summary>An attempt has an unknown outcome, or an error that a fault explains.</summary>
internal sealed class RetryException(string message) : Exception(message);

/// <summary>An error that the model must explain.</summary>
internal sealed class RefusalException(ErrorCode code, string? message) : Exception($"{code} ({message})")
{
    public ErrorCode Code => code;

    public string? Detail { get; } = message;
}
