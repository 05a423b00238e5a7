using Broker.Client;

namespace Broker.Protocol;

/// <summary>
/// A message or record batch is corrupt, or a message cannot be written in the negotiated version. A connection that
/// receives a corrupt message is closed.
/// </summary>
public sealed class ProtocolException : BrokerException
{
    public ProtocolException(string message)
        : base(message)
    {
    }

    public ProtocolException(string message, Exception inner)
        : base(message, inner)
    {
    }

    internal static ProtocolException UnknownVersion(string message, short version) =>
        new($"{message} has no version {version}.");

    internal static ProtocolException NoRoomFor(string field, short version) =>
        new($"Version {version} does not support {field}, which is set.");

    internal static ProtocolException NullNotAllowed(string field, short version) =>
        new($"{field} can't be null in version {version}.");
}
