using Broker.Storage;

namespace Broker.Replication;

/// <summary>A received frame in one buffer, which its receiver owns: the header, followed by the payload.</summary>
public readonly struct ReceivedFrame(PeerFrameKind kind, SharedBuffer buffer, int headerLength, int length)
{
    public PeerFrameKind Kind { get; } = kind;

    public SharedBuffer Buffer { get; } = buffer;

    /// <summary>The size of the header and payload, in bytes.</summary>
    public int Length { get; } = length;

    /// <summary>Where the payload begins in the buffer.</summary>
    public int PayloadStart { get; } = headerLength;

    public ReadOnlyMemory<byte> Header => Buffer.Memory[..PayloadStart];

    public ReadOnlyMemory<byte> Payload => Buffer.Memory[PayloadStart..Length];

    public void Release() => Buffer.Release();
}
