using System.Buffers;
using System.IO.Pipelines;
using System.Runtime.CompilerServices;
using System.Text;

namespace Broker.Cli.Input;

/// <summary>
/// Splits input into lines without changing their bytes. A line ends with LF or CR LF. Input that starts with a byte
/// order mark is Unicode text: the mark is dropped, and UTF-16 and UTF-32 are converted to UTF-8.
/// </summary>
internal static class LineReader
{
    /// <summary>No broker accepts a larger request.</summary>
    public const int MaxBytes = 1 << 30;

    // The mark of UTF-32LE starts with the mark of UTF-16LE, so it comes first.
    private static readonly Encoding[] Marked =
    [
        new UTF32Encoding(bigEndian: false, byteOrderMark: true, throwOnInvalidCharacters: true),
        new UTF32Encoding(bigEndian: true, byteOrderMark: true, throwOnInvalidCharacters: true),
        new UnicodeEncoding(bigEndian: false, byteOrderMark: true, throwOnInvalidBytes: true),
        new UnicodeEncoding(bigEndian: true, byteOrderMark: true, throwOnInvalidBytes: true),
        Encoding.UTF8,
    ];

    /// <summary>With <paramref name="raw"/>, splits at LF only and keeps marks and carriage returns.</summary>
    /// <param name="lastLineDelay">How long to wait for a cancellation before a last line that has no end.</param>
    /// <exception cref="FormatException">A line is too long, or invalid in the encoding of its mark.</exception>
    public static async IAsyncEnumerable<ReadOnlyMemory<byte>> ReadAsync(
        Stream input, bool raw, TimeSpan lastLineDelay, [EnumeratorCancellation] CancellationToken token)
    {
        PipeReader pipe = PipeReader.Create(input, new StreamPipeReaderOptions(bufferSize: 64 * 1024));
        Encoding encoding = raw ? Encoding.UTF8 : await ReadMarkAsync(pipe, token);
        byte[] newline = encoding.GetBytes("\n");
        long searched = 0;
        while (true)
        {
            ReadResult read = await ReadMoreAsync(pipe, token);
            ReadOnlySequence<byte> rest = read.Buffer;
            for (; FindNewline(rest, searched, newline) is { } length; searched = 0)
            {
                byte[] line = ToUtf8(rest.Slice(0, length), encoding);
                yield return !raw && line is [.., (byte)'\r'] ? line.AsMemory(..^1) : line;
                rest = rest.Slice(length + newline.Length);
            }

            if (rest.Length > MaxBytes)
                throw new FormatException("the line is longer than 1 GiB; split it into smaller records");
            if (read.IsCompleted)
            {
                if (rest.IsEmpty)
                    yield break;
                await Task.Delay(lastLineDelay, token);
                yield return ToUtf8(rest, encoding);
                yield break;
            }

            searched = rest.Length - rest.Length % newline.Length;
            pipe.AdvanceTo(rest.Start, rest.End);
        }
    }

    // A read of standard input ignores its token, so it is abandoned instead.
    private static Task<ReadResult> ReadMoreAsync(PipeReader pipe, CancellationToken token) =>
        pipe.ReadAsync(token).AsTask().WaitAsync(token);

    // Waits for more input only while it may still be a mark, so that a short first line is not delayed.
    private static async Task<Encoding> ReadMarkAsync(PipeReader pipe, CancellationToken token)
    {
        while (true)
        {
            ReadResult read = await ReadMoreAsync(pipe, token);
            byte[] start = read.Buffer.Slice(0, Math.Min(4, read.Buffer.Length)).ToArray();
            if (read.IsCompleted || !Marked.Any(each => each.Preamble[..^1].StartsWith(start)))
            {
                Encoding? found = Array.Find(Marked, each => start.AsSpan().StartsWith(each.Preamble));
                pipe.AdvanceTo(read.Buffer.GetPosition(found?.Preamble.Length ?? 0));
                return found ?? Encoding.UTF8;
            }

            pipe.AdvanceTo(read.Buffer.Start, read.Buffer.End);
        }
    }

    // In UTF-16 and UTF-32 the bytes of a newline can also span two other characters.
    private static long? FindNewline(ReadOnlySequence<byte> bytes, long from, byte[] newline)
    {
        var reader = new SequenceReader<byte>(bytes);
        reader.Advance(from);
        for (; reader.TryAdvanceTo(newline[0], advancePastDelimiter: false); reader.Advance(1))
        {
            if (reader.Consumed % newline.Length == 0 && reader.IsNext(newline))
                return reader.Consumed;
        }

        return null;
    }

    private static byte[] ToUtf8(ReadOnlySequence<byte> line, Encoding encoding)
    {
        try
        {
            byte[] bytes = line.ToArray();
            return encoding is UTF8Encoding ? bytes : Encoding.Convert(encoding, Encoding.UTF8, bytes);
        }
        catch (DecoderFallbackException)
        {
            throw new FormatException(
                $"the input starts with a {encoding.WebName} byte order mark, but this line is not valid "
                + $"{encoding.WebName}; fix the text, or use --input raw for binary data");
        }
    }
}
