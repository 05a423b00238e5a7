namespace Broker.Client.Moving;

/// <summary>No eligible broker can take a replica. The message gives the cause and the remedy.</summary>
internal sealed class NoRoomException(string message) : BrokerException(message);
