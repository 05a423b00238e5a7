namespace Broker.Server.Network;

/// <summary>A client connection is unusable: it was reset or aborted, or the client violated the protocol.</summary>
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
