namespace Broker.Client;

/// <summary>The handler of a request has failed. The message has the type and message of its exception.</summary>
public sealed class RemoteHandlerException(string message) : BrokerException(message);
