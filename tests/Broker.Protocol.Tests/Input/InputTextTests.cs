using System.Text;
using Broker.Protocol.Input;
using Xunit;

namespace Broker.Protocol.Tests.Input;

public sealed class InputTextTests
{
    private const string Text = "Gr\u00fc\u00dfe \u0100\u0a05\U0001F600\r\n\nend";

    [Theory]
    [InlineData("utf-8", "")]
    [InlineData("utf-8", "\uFEFF")]
    [InlineData("utf-16", "\uFEFF")]
    [InlineData("utf-16BE", "\uFEFF")]
    [InlineData("utf-32", "\uFEFF")]
    [InlineData("utf-32BE", "\uFEFF")]
    public async Task Utf8_and_marked_text_are_read(string encoding, string mark)
    {
        byte[] bytes = Encoding.GetEncoding(encoding).GetBytes(mark + Text);
        Assert.Equal(Text, InputText.Decode(bytes, "f"));
        Assert.Equal([Text[..^4], "\n", "end"], await LinesOfAsync(bytes));
    }

    [Theory]
    [InlineData("610A4772FCDF65", 2)] // Windows-1252
    [InlineData("EFBBBF610A0AFC62", 3)] // Windows-1252 after the mark of UTF-8
    [InlineData("610AC3", 2)] // UTF-8 that is cut off
    [InlineData("61006200", 1)] // UTF-16 without a mark
    [InlineData("00610062", 1)]
    [InlineData("FFFE61000A0000D86200", 2)] // an unpaired surrogate
    [InlineData("FFFE610062", 1)] // UTF-16 that is cut off
    [InlineData("FFFE000000001100", 1)] // beyond Unicode
    public async Task Anything_else_is_refused_with_its_line_and_the_remedy(string hex, int line)
    {
        byte[] bytes = Convert.FromHexString(hex);
        Assert.Equal(
            $"f is not UTF-8 text: line {line} has a NUL or an invalid byte; save it as UTF-8",
            Assert.Throws<InputException>(() => InputText.Decode(bytes, "f")).Message);
        Assert.StartsWith(
            "f is not UTF-8 text", (await Assert.ThrowsAsync<InputException>(() => LinesOfAsync(bytes))).Message);
    }

    [Fact]
    public void A_replacement_character_in_utf8_is_valid() =>
        Assert.Equal("a\uFFFD", InputText.Decode([.. "\uFEFFa\uFFFD"u8], "f"));

    [Fact]
    public async Task A_line_may_be_as_long_as_the_limit()
    {
        string line = new string('a', 1 << 20) + "\n";
        Assert.Equal([line, line], await LinesOfAsync(Encoding.UTF8.GetBytes(line + line)));
        var error = await Assert.ThrowsAsync<InputException>(
            () => LinesOfAsync(Encoding.UTF8.GetBytes($"{line}a{line}")));
        Assert.StartsWith("f: line 2 exceeds 1 MiB", error.Message);
    }

    [Fact]
    public void A_directory_is_named_as_one() => Assert.Contains(
        "is a directory", Assert.Throws<InputException>(() => SmallFile.ReadText(Path.GetTempPath())).Message);

    private static async Task<List<string>> LinesOfAsync(byte[] bytes) => await InputText
        .ReadLinesAsync(new MemoryStream(bytes), "f", 1 << 20, TestContext.Current.CancellationToken).ToListAsync();
}
