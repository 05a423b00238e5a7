namespace Broker.Replication;

/// <summary>The wire format of a peer call's request or response.</summary>
/// <param name="encode">The bytes of a response are sent without a copy, so they must not change afterwards.</param>
/// <param name="decode">May keep slices of the body, and may throw any exception if the body is malformed.</param>
internal sealed class PeerCodec<T>(Func<T, ReadOnlyMemory<byte>> encode, Func<ReadOnlyMemory<byte>, T> decode)
{
    public ReadOnlyMemory<byte> Encode(T value) => encode(value);

    /// <exception cref="InvalidDataException">The body is malformed.</exception>
    public T Decode(ReadOnlyMemory<byte> body)
    {
        try
        {
            return decode(body);
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            throw new InvalidDataException($"The body of {body.Length} bytes is malformed: {failure.Message}", failure);
        }
    }
}
