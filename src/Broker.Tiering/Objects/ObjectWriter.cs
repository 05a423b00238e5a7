using Broker.Model;
using Broker.Server.Partitions.Remote;
using Broker.Storage;

namespace Broker.Tiering.Objects;

/// <summary>An object that is ready for upload. Its owner releases the buffer.</summary>
/// <param name="Entry">Lacks the fields that make its key unique.</param>
internal sealed record SealedObject(SharedBuffer Buffer, RemoteEntry Entry, ObjectIndex Index)
{
    public ReadOnlyMemory<byte> Bytes => Buffer.Memory[..Entry.Length];
}

/// <summary>Builds one object in memory.</summary>
/// <param name="expectedBytes">An estimate of the frames' size; the buffer grows if it is too low.</param>
/// <param name="objectBytes">The size of a full object, which determines that of its blocks.</param>
internal sealed class ObjectWriter(int expectedBytes, int objectBytes) : IDisposable
{
    private const int BlocksPerObject = 32;
    private const int MaxBlockBytes = 1 << 20;
    private const int ExpectedIndexBytes = 4096;

    private readonly int _blockBytes = Math.Min(objectBytes / BlocksPerObject, MaxBlockBytes);
    private readonly List<ObjectBlock> _blocks = [];
    private readonly List<RemoteEpoch> _epochs = [];
    private SharedBuffer? _buffer = SharedBuffer.Rent(expectedBytes + ExpectedIndexBytes);

    /// <summary>The size of the frames so far.</summary>
    public int Length { get; private set; }

    /// <summary>Adds whole frames, which follow the previous ones.</summary>
    public void Append(ReadOnlySpan<byte> frames, Offset first, long maxTimestamp)
    {
        if (_blocks.Count == 0 || _blocks[^1].Length >= _blockBytes)
            _blocks.Add(new ObjectBlock(first, first, Length, 0, -1, 0));

        ObjectBlock block = _blocks[^1];
        _blocks[^1] = block with
        {
            Length = block.Length + frames.Length,
            MaxTimestamp = Math.Max(block.MaxTimestamp, maxTimestamp),
        };
        Write(frames);
    }

    /// <summary>Ignores an epoch that has begun already.</summary>
    public void BeginEpoch(RemoteEpoch epoch)
    {
        if (_epochs.Count == 0 || _epochs[^1].Term < epoch.Term)
            _epochs.Add(epoch);
    }

    /// <param name="summary">The index without its blocks and epochs.</param>
    public SealedObject Finish(ObjectIndex summary)
    {
        SharedBuffer frames = _buffer!;
        ObjectIndex index = summary with
        {
            Epochs = [.. _epochs],
            Blocks =
            [
                .. _blocks.Select((block, i) => block with
                {
                    Next = i + 1 < _blocks.Count ? _blocks[i + 1].First : summary.Next,
                    Checksum = Crc32C.Compute(frames.Span.Slice(block.Position, block.Length)),
                }),
            ],
        };
        int frameBytes = Length;
        Write(index.ToBytes(out uint checksum));
        var entry = new RemoteEntry
        {
            First = index.First,
            Next = index.Next,
            MaxTimestamp = index.MaxTimestamp,
            RetainedSince = index.RetainedSince,
            Bytes = frameBytes,
            Length = Length,
            Checksum = checksum,
        };
        var finished = new SealedObject(_buffer!, entry, index);
        _buffer = null;
        return finished;
    }

    public void Dispose()
    {
        _buffer?.Release();
        _buffer = null;
    }

    private void Write(ReadOnlySpan<byte> bytes)
    {
        SharedBuffer buffer = _buffer!;
        int needed = Length + bytes.Length;
        if (needed > buffer.Length)
        {
            _buffer = SharedBuffer.Rent(Math.Max(needed, Math.Min(2 * Length, objectBytes)) + ExpectedIndexBytes);
            buffer.Span[..Length].CopyTo(_buffer.Span);
            buffer.Release();
            buffer = _buffer;
        }

        bytes.CopyTo(buffer.Span[Length..]);
        Length = needed;
    }
}
