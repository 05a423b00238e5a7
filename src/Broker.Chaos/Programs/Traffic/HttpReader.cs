using System.Globalization;
using System.IO.Pipelines;
using System.Runtime.CompilerServices;
using System.Text;

namespace Broker.Chaos.Programs.Traffic;

/// <summary>The start line and the headers of an HTTP/1.1 message.</summary>
internal sealed record HttpHead(string Text)
{
    public byte[] Bytes => Encoding.Latin1.GetBytes(Text);

    /// <summary>A word of the start line; empty if it is missing.</summary>
    public string Word(int index) => Text.TrimStart().Split(' ', 3).ElementAtOrDefault(index) ?? "";

    public string? Header(string name) => Array.Find(
        Text.Split('\n'), line => line.StartsWith($"{name}:", StringComparison.OrdinalIgnoreCase))?
        [(name.Length + 1)..].Trim();

    public bool Has(string name, string value) =>
        Header(name)?.Contains(value, StringComparison.OrdinalIgnoreCase) == true;
}

/// <summary>Splits one direction of an HTTP/1.1 connection into messages, and preserves their bytes.</summary>
internal sealed class HttpReader(Stream stream)
{
    private const int MaxHeadBytes = 256 << 10;
    private const int PieceBytes = 64 << 10;

    private readonly Stream _buffered = PipeReader.Create(stream).AsStream();

    /// <exception cref="IOException">The stream has ended, or the headers do not.</exception>
    public async Task<HttpHead> ReadHeadAsync(CancellationToken token) =>
        new(await ReadLineAsync(token) + await ReadFieldsAsync(token));

    /// <summary>Returns each piece as it arrives. The framing of chunks is not content.</summary>
    /// <param name="mayEndWithStream">Whether a message without a length has a body.</param>
    public async IAsyncEnumerable<(byte[] Bytes, bool IsContent)> ReadBodyAsync(
        HttpHead head, bool mayEndWithStream, [EnumeratorCancellation] CancellationToken token)
    {
        bool isChunked = head.Has("Transfer-Encoding", "chunked");
        long left = long.TryParse(head.Header("Content-Length"), CultureInfo.InvariantCulture, out long length) ? length
            : mayEndWithStream ? long.MaxValue
            : 0;
        do
        {
            if (isChunked)
            {
                string line = await ReadLineAsync(token);
                if (!long.TryParse(line.Split(';')[0], NumberStyles.HexNumber, CultureInfo.InvariantCulture, out left))
                    throw new IOException("invalid HTTP chunk size");
                isChunked = left > 0;
                yield return (Encoding.Latin1.GetBytes(isChunked ? line : line + await ReadFieldsAsync(token)), false);
            }

            while (left > 0)
            {
                byte[] piece = new byte[Math.Min(left, PieceBytes)];
                int read = await _buffered.ReadAsync(piece, token);
                if (read == 0)
                    yield break;
                left -= read;
                yield return (piece[..read], true);
            }

            if (isChunked)
                yield return (Encoding.Latin1.GetBytes(await ReadLineAsync(token)), false);
        }
        while (isChunked);
    }

    private async Task<string> ReadFieldsAsync(CancellationToken token)
    {
        StringBuilder fields = new();
        while (fields.Length < MaxHeadBytes)
        {
            string line = await ReadLineAsync(token);
            fields.Append(line);
            if (line is "\r\n" or "\n")
                return fields.ToString();
        }

        throw new IOException("the HTTP headers are too long");
    }

    private async Task<string> ReadLineAsync(CancellationToken token)
    {
        StringBuilder line = new();
        for (byte[] next = [0]; next[0] != '\n'; line.Append((char)next[0]))
        {
            if (line.Length >= MaxHeadBytes)
                throw new IOException("an HTTP line is too long");
            await _buffered.ReadExactlyAsync(next, token);
        }

        return line.ToString();
    }
}
