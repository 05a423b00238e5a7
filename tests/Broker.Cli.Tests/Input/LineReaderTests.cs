using System.Text;
using Broker.Cli.Input;
using Broker.Protocol.Input;
using Xunit;

namespace Broker.Cli.Tests.Input;

public sealed class LineReaderTests
{
    [Theory]
    [InlineData("", "")]
    [InlineData("a\r\n\nb", "a||b|")]
    [InlineData("caf\u00e9\0\n", "caf\u00e9\0|")]
    [InlineData("a\rb\nc\r", "a\rb|c\r|")]
    [InlineData("a\n\u00ef\u00bb\u00bf\u00ff", "a|\u00ef\u00bb\u00bf\u00ff|")]
    [InlineData("\u00ef\u00bb", "\u00ef\u00bb|")]
    public async Task Bytes_are_kept(string input, string expected) =>
        Assert.Equal(expected, await ReadAsync(Encoding.Latin1.GetBytes(input), Encoding.Latin1));

    [Theory]
    [InlineData("utf-8")]
    [InlineData("utf-16")]
    [InlineData("utf-16BE")]
    [InlineData("utf-32")]
    [InlineData("utf-32BE")]
    public async Task Marked_text_becomes_utf8(string name)
    {
        const string Line = "\u0100\u0a05\u0100\U0001F600";
        var encoding = Encoding.GetEncoding(name);
        byte[] input = [.. encoding.Preamble, .. encoding.GetBytes($"{Line}\r\n\nend")];
        Assert.Equal($"{Line}||end|", await ReadAsync(input, Encoding.UTF8));
    }

    [Theory]
    [InlineData("\u00ff\u00fea\r\n", "\u00ff\u00fea\r|")]
    [InlineData("\u00ef\u00bb\u00bf\u00fc\r\n", "\u00ef\u00bb\u00bf\u00fc\r|")]
    public async Task Invalid_marked_text_is_rejected_unless_raw(string bytes, string expected)
    {
        byte[] input = Encoding.Latin1.GetBytes(bytes);
        await Assert.ThrowsAsync<InputException>(() => ReadAsync(input, Encoding.Latin1));
        Assert.Equal(expected, await ReadAsync(input, Encoding.Latin1, raw: true));
    }

    [Theory]
    [InlineData("", "")]
    [InlineData("", "\n")]
    [InlineData("\uFEFF", "")]
    public async Task A_line_beyond_the_limit_is_refused(string mark, string end)
    {
        string longest = new('a', 1 << 20);
        using MemoryStream input = new(Encoding.UTF8.GetBytes($"{mark}{longest}\n{longest}a{end}"));
        var lines = new LineReader("f", raw: false) { MaxBytes = longest.Length }
            .ReadAsync(input, TestContext.Current.CancellationToken);

        var error = await Assert.ThrowsAsync<InputException>(
            async () => await lines.CountAsync(TestContext.Current.CancellationToken));

        Assert.StartsWith("f: line 2 exceeds 1 MiB", error.Message);
    }

    [Fact]
    public async Task An_interruption_after_the_end_of_the_input_discards_a_line_without_an_end()
    {
        using CancellationTokenSource interruption = new();
        using MemoryStream input = new("whole\npart"u8.ToArray());
        await using var lines = new LineReader("f", raw: false) { LastLineDelay = Timeout.InfiniteTimeSpan }
            .ReadAsync(input, interruption.Token).GetAsyncEnumerator(interruption.Token);
        Assert.True(await lines.MoveNextAsync());
        Assert.Equal("whole", Encoding.UTF8.GetString(lines.Current.Span));

        Task<bool> next = lines.MoveNextAsync().AsTask();
        await interruption.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => next);
    }

    private static async Task<string> ReadAsync(byte[] input, Encoding shown, bool raw = false)
    {
        HashSet<string> results = [];
        foreach (int chunk in (int[])[1, 3, 1000])
        {
            var lines = new LineReader("f", raw)
                .ReadAsync(new Chunks(input, chunk), TestContext.Current.CancellationToken);
            results.Add(string.Concat(await lines.Select(line => shown.GetString(line.Span) + "|").ToListAsync()));
        }

        return Assert.Single(results);
    }

    private sealed class Chunks(byte[] bytes, int size) : MemoryStream(bytes)
    {
        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
            base.ReadAsync(buffer[..Math.Min(size, buffer.Length)], cancellationToken);
    }
}
