using System.Buffers;
using System.IO.Pipelines;
using System.Runtime.CompilerServices;
using System.Text;
using Broker.Protocol.Input;

namespace Broker.Cli.Input;

/// <summary>
/// Splits input into lines without changing their bytes, because a record need not be text. A line ends with LF or
/// CR LF. Only input that starts with a byte order mark is text, and its lines are returned in UTF-8.
/// </summary>
internal sealed class LineReader(string name, bool raw)
{
    /// <summary>
    /// Twice a producer's buffer, which leaves room for Base64. Less in a small heap, since a line is copied several
    /// times on its way.
    /// </summary>
    public static readonly int DefaultMaxBytes =
        (int)Math.Clamp(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 8 >> 20, 1, 128) << 20;

    public int MaxBytes { get; init; } = DefaultMaxBytes;

    /// <summary>How long to wait for a cancellation before a last line that has no end.</summary>
    public TimeSpan LastLineDelay { get; init; }

    /// <summary>Whether the input declares itself to be text.</summary>
    public static bool IsMarked(ReadOnlySpan<byte> start) =>
        start is [0xEF, 0xBB, 0xBF, ..] or [0xFF, 0xFE, ..] or [0xFE, 0xFF, ..] or [0, 0, 0xFE, 0xFF, ..];

    /// <summary>Raw input is split at LF only, and keeps its marks and carriage returns.</summary>
    /// <exception cref="InputException">A line is too long, or invalid in the encoding of its mark.</exception>
    public async IAsyncEnumerable<ReadOnlyMemory<byte>> ReadAsync(
        Stream input, [EnumeratorCancellation] CancellationToken token)
    {
        PipeReader pipe = PipeReader.Create(input, new StreamPipeReaderOptions(bufferSize: 64 * 1024));
        IAsyncEnumerable<byte[]> lines = !raw && await StartsWithMarkAsync(pipe, token)
            ? InputText.ReadLinesAsync(pipe.AsStream(), name, MaxBytes, token).Select(Encoding.UTF8.GetBytes)
            : SplitAsync(pipe, token);
        await foreach (byte[] line in lines)
        {
            if (line is not [.., (byte)'\n'])
                await Task.Delay(LastLineDelay, token);
            yield return line switch
            {
                [.., (byte)'\r', (byte)'\n'] when !raw => line.AsMemory(..^2),
                [.., (byte)'\n'] => line.AsMemory(..^1),
                _ => line,
            };
        }
    }

    // A read of standard input ignores its token, so it is abandoned instead.
    private static Task<ReadResult> ReadMoreAsync(PipeReader pipe, CancellationToken token) =>
        pipe.ReadAsync(token).AsTask().WaitAsync(token);

    // No mark contains LF, so a short first line is not delayed.
    private static async Task<bool> StartsWithMarkAsync(PipeReader pipe, CancellationToken token)
    {
        while (true)
        {
            ReadResult read = await ReadMoreAsync(pipe, token);
            byte[] start = read.Buffer.Slice(0, Math.Min(4, read.Buffer.Length)).ToArray();
            if (read.IsCompleted || start.Length == 4 || start.Contains((byte)'\n'))
            {
                pipe.AdvanceTo(read.Buffer.Start);
                return IsMarked(start);
            }

            pipe.AdvanceTo(read.Buffer.Start, read.Buffer.End);
        }
    }

    /// <summary>Returns each line with its LF.</summary>
    private async IAsyncEnumerable<byte[]> SplitAsync(PipeReader pipe, [EnumeratorCancellation] CancellationToken token)
    {
        (long searched, long number) = (0, 1);
        while (true)
        {
            ReadResult read = await ReadMoreAsync(pipe, token);
            ReadOnlySequence<byte> rest = read.Buffer;
            for (; rest.Slice(searched).PositionOf((byte)'\n') is { } end; (searched, number) = (0, number + 1))
            {
                ReadOnlySequence<byte> line = rest.Slice(0, rest.GetPosition(1, end));
                yield return line.Length - 1 <= MaxBytes ? line.ToArray() : throw TooLong();
                rest = rest.Slice(line.End);
            }

            if (rest.Length > MaxBytes)
                throw TooLong();
            if (read.IsCompleted)
            {
                if (!rest.IsEmpty)
                    yield return rest.ToArray();
                yield break;
            }

            searched = rest.Length;
            pipe.AdvanceTo(rest.Start, rest.End);
        }

        InputException TooLong() => InputText.LineTooLong(name, number, MaxBytes);
    }
}
