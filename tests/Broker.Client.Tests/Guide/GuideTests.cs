using System.ComponentModel;
using System.Text.RegularExpressions;
using Xunit;

namespace Broker.Client.Tests.Guide;

public sealed class GuideTests
{
    [Fact]
    public void The_guide_shows_exactly_the_compiled_snippets()
    {
        string[] shown = [.. Find("sdk.md", "```csharp\n(.*?)```").Select(match => match.Groups[1].Value)];
        IEnumerable<string> compiled = Find("Snippets.cs", "( *)// <snippet>\n(.*?) *// </snippet>")
            .Select(match => Regex.Replace(match.Groups[2].Value, $"(?m)^{match.Groups[1].Value}", ""));

        Assert.NotEmpty(shown);
        Assert.Equal(compiled, shown);
    }

    [Fact]
    public void The_guide_names_every_option()
    {
        HashSet<string> named = [.. Find("sdk.md", @"`(\w+)`").Select(match => match.Groups[1].Value)];
        Type[] records =
            [typeof(ClientOptions), typeof(ProducerOptions), typeof(ConsumerOptions), typeof(RetryOptions)];

        Assert.Empty(records.SelectMany(type => type.GetProperties())
            .Where(option => !option.IsDefined(typeof(EditorBrowsableAttribute), inherit: false))
            .Select(option => option.Name).Except(named));
    }

    private static MatchCollection Find(string resource, string pattern)
    {
        using StreamReader reader = new(typeof(GuideTests).Assembly.GetManifestResourceStream(resource)!);
        return Regex.Matches(reader.ReadToEnd(), pattern, RegexOptions.Singleline);
    }
}
