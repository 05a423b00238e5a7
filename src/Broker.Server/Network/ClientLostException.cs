namespace Broker.Server.Network;

/// <summary>A client connection that is of no more use: reset, aborted, or not speaking the protocol.</summary>
public sealed class ClientLostException : Exception
{
    public ClientLostException(string message)
        : base(message)
    {
    }

    public ClientLostException(string message, Exception cause)
        : base(message, cause)
    {
    }

    /// <summary>Like every exception with a cause, this is an ordinary disconnect and logs no warning.</summary>
    internal static ClientLostException MidRequest() =>
        new("it disconnected in the middle of a request", new EndOfStreamException());
}
