namespace Broker.Schemas.Tests;

public sealed class JsonPatternTests
{
    [Theory]
    [InlineData(@"\s+", " \u00A0\u2003\uFEFF\u2029", "\u0085")]
    [InlineData(@"[\S]", "\u0085", "\u00A0")]
    [InlineData(@"[^\S\n]", "\u3000", "\n")]
    [InlineData(@"\w", "_", "İ")]
    [InlineData(@"(?i)[\W]", "é", "k")]
    [InlineData(@"İ\b\p{L}", "İa", "İİ")]
    [InlineData(".", "😀", "\r")]
    [InlineData(".{2}", "ab", "😀")]
    [InlineData("😀+", "😀😀", "😁")]
    [InlineData(@"[😀-\u{1F60E}]", "😁", "🙏")]
    [InlineData(@"[\uD800\uDC00-\uDBFF\uDFFF]", "😁", "a")]
    [InlineData(@"[\uD800-\uDBFF][\uDC00-\uDFFF]", "😁", "ab")]
    [InlineData(@"(.+)\1", "😀😀", "😀😁")]
    [InlineData(@"\p{Letter}+", "é𠀀", "😀")]
    [InlineData(@"\P{C}", "😀", "\n")]
    [InlineData(@"\p{gc=Decimal_Number}", "٣", "a")]
    [InlineData(@"\p{Script=Han}+", "中𠀀", "あ")]
    [InlineData(@"\p{IsGreek}", "α", "a")]
    [InlineData(@"[\w-.]+", "a-.", ",")]
    [InlineData(@"[+-\d]+", "+-1", ",")]
    [InlineData(@"[\b\cJ\]^]+", "\b\n]^", "b")]
    public void Classes_match_as_in_ECMAScript(string pattern, string matching, string other)
    {
        var (compiled, budget) = (new JsonPattern($"^{pattern}$"), new WorkBudget(0));
        Assert.True(compiled.IsMatch(matching, ref budget));
        Assert.False(compiled.IsMatch(other, ref budget));
    }

    [Theory]
    [InlineData("[a")]
    [InlineData("[a-")]
    [InlineData("[z-a]")]
    [InlineData(@"\u{110000}")]
    [InlineData(@"\p{Nothing}")]
    [InlineData(@"[\")]
    public void A_malformed_class_is_refused(string pattern) =>
        Assert.Throws<ArgumentException>(() => new JsonPattern(pattern));
}
