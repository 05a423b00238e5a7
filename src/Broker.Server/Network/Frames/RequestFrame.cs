using System.Buffers.Binary;
using Broker.Storage;

namespace Broker.Server.Network.Frames;

/// <summary>
/// One received request, without its length prefix. Its owner calls <see cref="Release"/>, which returns its memory to
/// the budget. The buffer has headroom before the frame, in which a partition may write a log entry's header.
/// </summary>
internal sealed class RequestFrame
{
    /// <summary>The unused bytes in the buffer before the frame.</summary>
    public const int Headroom = 64;

    /// <summary>API key, version and correlation id: every request has these.</summary>
    public const int MinLength = 8;

    private readonly RequestAccount? _account;
    private bool _released;

    internal RequestFrame(SharedBuffer buffer, int length, RequestAccount? account)
    {
        Buffer = buffer;
        Length = length;
        _account = account;
    }

    /// <summary>Copies bytes into a frame that counts against no budget.</summary>
    public static RequestFrame Of(ReadOnlySpan<byte> bytes)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(bytes.Length, MinLength);
        SharedBuffer buffer = SharedBuffer.Rent(Headroom + bytes.Length);
        bytes.CopyTo(buffer.Span[Headroom..]);
        return new RequestFrame(buffer, bytes.Length, null);
    }

    public SharedBuffer Buffer { get; }

    public int Length { get; }

    public Memory<byte> Memory => Buffer.Memory.Slice(Headroom, Length);

    public short ApiKey => BinaryPrimitives.ReadInt16BigEndian(Memory.Span);

    public short Version => BinaryPrimitives.ReadInt16BigEndian(Memory.Span[2..]);

    public int CorrelationId => BinaryPrimitives.ReadInt32BigEndian(Memory.Span[4..]);

    public void Release()
    {
        ObjectDisposedException.ThrowIf(_released, this);
        _released = true;
        Buffer.Release();
        _account?.Give(Length);
    }
}
