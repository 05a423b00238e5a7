using System.Text.RegularExpressions;
using Broker.Server.Groups.Consumer;
using Xunit;

namespace Broker.Server.Tests.Groups.Consumer;

public sealed class TopicPatternTests
{
    [Theory]
    [InlineData(@"t[[:digit:]]+", "t12", "t:")]
    [InlineData(@"[[:^alpha:]x]+", "1x.", "a")]
    [InlineData(@"[^[:^upper:]]", "A", "a")]
    [InlineData(@"\Qa.b\E+", "a.bb", "axb")]
    [InlineData(@"x\Q.", "x.", "xy")]
    [InlineData(@"(?P<n>a)(?<m>b)", "ab", "a")]
    [InlineData(@"\pL\PL", "a1", "ab")]
    [InlineData(@"\p{Lu}\p{^Lu}\P{^Nd}", "Aa1", "AA1")]
    [InlineData(@"\p{Latin}\P{Greek}\p{Any}", "ab.", "1b.")]
    [InlineData(@"a\_b\-", "a_b-", "ab")]
    [InlineData(@"\x{61}\x62\143", "abc", "ab")]
    [InlineData(@"(?U)a+(?i:b)c", "aaBc", "aBC")]
    [InlineData(@"(?i)a(?-i)b", "Ab", "AB")]
    [InlineData(@"(?i)\W", ".", "k")]
    [InlineData(@"[a-c-[b]]", "b]", "a")]
    [InlineData(@"[]a-]+", "a-]", "b")]
    [InlineData(@"[\w-.]+", "a-.", "é")]
    [InlineData(@"a{2,3}?b{,1}", "aab{,1}", "aab")]
    [InlineData(@"^a|b$", "b", "ab")]
    [InlineData(@"\Aa\b.\z", "a.", "ab")]
    public void Patterns_have_RE2_semantics(string text, string matching, string other)
    {
        Assert.True(TopicPattern.TryParse(text, out Regex? pattern));
        Assert.Matches(pattern, matching);
        Assert.DoesNotMatch(pattern, other);
        Assert.True(TopicPattern.MatcherOf(text)(matching));
        Assert.False(TopicPattern.MatcherOf(text)(other));
    }

    [Theory]
    [InlineData(@"(?=a)a")]
    [InlineData(@"(?<!a)b")]
    [InlineData(@"(?>a)")]
    [InlineData(@"(a)\1")]
    [InlineData(@"(?x)a")]
    [InlineData(@"(?#c)a")]
    [InlineData(@"a\Z")]
    [InlineData(@"\u0061")]
    [InlineData(@"\e")]
    [InlineData(@"a{1001}")]
    [InlineData(@"a{2,1}")]
    [InlineData(@"a**")]
    [InlineData(@"a++")]
    [InlineData(@"[b-a]")]
    [InlineData(@"[a")]
    [InlineData(@"[[:digits:]]")]
    [InlineData(@"\p{Nope}")]
    [InlineData(@"\p{IsGreek}")]
    [InlineData(@"(?P<n>a)(?P<n>b)")]
    [InlineData(@"a)(b")]
    [InlineData(@"\x{110000}")]
    [InlineData(@"a\")]
    [InlineData(@"[\b]")]
    public void Invalid_RE2_is_rejected(string text)
    {
        Assert.False(TopicPattern.TryParse(text, out _));
        Assert.False(TopicPattern.IsValid(text));
        Assert.False(TopicPattern.IsValid($"{new string('x', 3000)}|{text}"));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(10_000)]
    public void A_list_of_the_maximum_length_matches_its_topics(int names)
    {
        string[] topics = [.. Enumerable.Range(0, names).Select(i => $"orders-{i:D12}")];
        string text = string.Join('|', Enumerable.Range(0, 500).Select(i => $"orders-{i:D12}")) + "x";
        Assert.Equal((TopicPattern.MaxLength, true), (text.Length, TopicPattern.IsValid(text)));
        Assert.False(TopicPattern.IsValid(text + "x"));
        Assert.Equal(topics.Take(499), topics.Where(TopicPattern.MatcherOf(text, names)));
    }
}
