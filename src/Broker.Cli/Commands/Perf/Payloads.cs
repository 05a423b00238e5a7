using System.Buffers.Binary;
using System.Text;

namespace Broker.Cli.Commands.Perf;

internal enum PayloadKind
{
    Random,
    Text,
}

/// <summary>
/// Generates one run's values. Each starts with the run's id, a sequence number and its due time, if those fit.
/// Thread-safe.
/// </summary>
internal sealed class Payloads
{
    public const int StampBytes = 16;

    private const int SequenceBits = 38;

    // Larger than a batch, so that a codec finds no repeated values.
    private const int PoolBytes = 4 << 20;

    private readonly long _run = Random.Shared.Next(1, 1 << (63 - SequenceBits));
    private readonly byte[] _pool;

    public Payloads(PayloadKind kind, int recordBytes)
    {
        _pool = new byte[PoolBytes + recordBytes];
        Random random = new(1);
        random.NextBytes(_pool);
        for (int at = 0, length; kind == PayloadKind.Text; at += length)
        {
            string text = $$"""{"order":{{random.Next()}},"customer":"c-{{random.Next(9999)}}","status":"paid"},""";
            if (!Encoding.ASCII.TryGetBytes(text, _pool.AsSpan(at), out length))
                break;
        }
    }

    public void Fill(Span<byte> value, long sequence, long due)
    {
        _pool.AsSpan((int)(sequence * value.Length % PoolBytes), value.Length).CopyTo(value);
        if (value.Length < StampBytes)
            return;
        BinaryPrimitives.WriteInt64LittleEndian(value, (_run << SequenceBits) | sequence);
        BinaryPrimitives.WriteInt64LittleEndian(value[sizeof(long)..], due);
    }

    public ReceivedValue Read(ReadOnlySpan<byte> value)
    {
        long id = value.Length < StampBytes ? 0 : BinaryPrimitives.ReadInt64LittleEndian(value);
        return id >> SequenceBits != _run ? new(value.Length) : new(
            value.Length, id ^ (_run << SequenceBits), BinaryPrimitives.ReadInt64LittleEndian(value[sizeof(long)..]));
    }
}

/// <param name="Due">A <see cref="System.Diagnostics.Stopwatch"/> timestamp; 0 if this run did not write it.</param>
internal readonly record struct ReceivedValue(int Bytes, long Sequence = 0, long Due = 0);
