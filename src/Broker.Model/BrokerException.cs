namespace Broker.Client;

// It is in this assembly because Broker.Protocol derives from it too.

/// <summary>
/// The base type of the SDK's exceptions. <c>BrokerError.Of</c> reports whether the failed call may be repeated.
/// Invalid arguments, cancellation and timeouts that the caller sets use the exceptions of .NET.
/// </summary>
public abstract class BrokerException(string message, Exception? inner = null) : Exception(message, inner);
