using System.Runtime.CompilerServices;
using System.Text;

namespace Broker.Protocol.Input;

/// <summary>
/// The only place where a user's bytes become text: in the encoding of their byte order mark, or else as UTF-8.
/// Nothing is guessed or replaced, because a wrong guess changes a password without an error.
/// </summary>
internal static class InputText
{
    private const int BufferSize = 16 << 10;

    // StreamReader skips the mark of its own encoding. If it had to detect that mark, it would switch to lenient UTF-8.
    private static readonly UTF8Encoding Utf8 = new(encoderShouldEmitUTF8Identifier: true, throwOnInvalidBytes: true);

    /// <param name="name">Names the input in errors.</param>
    /// <exception cref="InputException">The bytes are not text.</exception>
    public static string Decode(byte[] bytes, string name)
    {
        using StreamReader reader = Open(new MemoryStream(bytes));
        try
        {
            string text = reader.ReadToEnd();
            int invalid = IndexOfInvalid(text, reader);
            return invalid < 0 ? text : throw NotText(name, $"line {text.AsSpan(0, invalid).Count('\n') + 1}");
        }
        catch (DecoderFallbackException)
        {
            // The exception has no position in the input, and its message quotes bytes that may be secret.
            int valid = bytes.AsSpan().CommonPrefixLength(Encoding.Convert(Encoding.UTF8, Encoding.UTF8, bytes));
            throw NotText(name, $"line {bytes.AsSpan(0, valid).Count((byte)'\n') + 1}");
        }
    }

    /// <summary>Returns each line as soon as it has arrived, with its LF. Only the last line can lack one.</summary>
    /// <param name="name">Names the input in errors.</param>
    /// <param name="maxLength">The limit on the characters of a line, in whole MiB.</param>
    /// <exception cref="InputException">The input is not text, or a line is too long.</exception>
    public static async IAsyncEnumerable<string> ReadLinesAsync(
        Stream input, string name, int maxLength, [EnumeratorCancellation] CancellationToken token)
    {
        using StreamReader reader = Open(input);
        char[] buffer = new char[BufferSize];
        StringBuilder line = new();
        long number = 1;
        while (await ReadAsync() is > 0 and int count)
        {
            for (int start = 0, length; start < count; start += length)
            {
                length = buffer.AsSpan(start..count).IndexOf('\n') is >= 0 and int end ? end + 1 : count - start;
                bool isComplete = buffer[start + length - 1] == '\n';
                if (IndexOfInvalid(buffer.AsSpan(start, length), reader) >= 0)
                    throw NotText(name, $"line {number}");
                if (line.Append(buffer, start, length).Length - (isComplete ? 1 : 0) > maxLength)
                    throw LineTooLong(name, number, maxLength);
                if (!isComplete)
                    continue;

                yield return line.ToString();
                line.Clear();
                number++;
            }
        }

        if (line.Length > 0)
            yield return line.ToString();

        async Task<int> ReadAsync()
        {
            try
            {
                // A read of standard input ignores its token, so it is abandoned instead.
                return await reader.ReadAsync(buffer, token).AsTask().WaitAsync(token);
            }
            catch (DecoderFallbackException)
            {
                throw NotText(name, $"line {number} or a later one");
            }
        }
    }

    public static InputException LineTooLong(string name, long number, int maxLength) => new(
        $"{name}: line {number} exceeds {maxLength >> 20} MiB; check that this is the right input, or split the line");

    private static StreamReader Open(Stream input) =>
        new(input, Utf8, detectEncodingFromByteOrderMarks: true, BufferSize, leaveOpen: true);

    // UTF-16 without a mark is valid UTF-8 with NULs. After the mark of UTF-16 or UTF-32, StreamReader replaces
    // invalid bytes with U+FFFD.
    private static int IndexOfInvalid(ReadOnlySpan<char> text, StreamReader reader) =>
        reader.CurrentEncoding is UTF8Encoding ? text.IndexOf('\0') : text.IndexOfAny('\0', '\uFFFD');

    private static InputException NotText(string name, string place) =>
        new($"{name} is not UTF-8 text: {place} has a NUL or an invalid byte; save it as UTF-8");
}
