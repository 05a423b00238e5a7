using System.Text.RegularExpressions;

namespace Broker.Client.SchemaRegistry.Tests.Guide;

public sealed class GuideTests
{
    [Fact]
    public void The_guide_shows_exactly_the_compiled_snippets()
    {
        string[] shown = [.. Find("sdk-schemas.md", "```csharp\n(.*?)```").Select(match => match.Groups[1].Value)];
        IEnumerable<string> compiled = Find("Snippets.cs", "( *)// <snippet>\n(.*?) *// </snippet>")
            .Select(match => Regex.Replace(match.Groups[2].Value, $"(?m)^{match.Groups[1].Value}", ""));

        Assert.NotEmpty(shown);
        Assert.Equal(compiled, shown);
    }

    [Fact]
    public void The_guide_names_every_option()
    {
        HashSet<string> named = [.. Find("sdk-schemas.md", @"`(\w+)`").Select(match => match.Groups[1].Value)];
        Type[] records = [typeof(SchemaRegistryOptions), typeof(SchemaSerdeOptions)];

        Assert.Empty(records.SelectMany(type => type.GetProperties()).Select(option => option.Name).Except(named));
    }

    private static MatchCollection Find(string resource, string pattern)
    {
        using StreamReader reader = new(typeof(GuideTests).Assembly.GetManifestResourceStream(resource)!);
        return Regex.Matches(reader.ReadToEnd(), pattern, RegexOptions.Singleline);
    }
}
