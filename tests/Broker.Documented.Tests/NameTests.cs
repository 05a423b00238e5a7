using System.Reflection;
using System.Text.RegularExpressions;
using Broker.Cli.Tests.Contracts;
using Xunit;

namespace Broker.Documented.Tests;

/// <summary>The names that the frozen guides mention still exist. All other names may change freely.</summary>
public sealed class NameTests
{
    /// <summary>ReferencePageTests in the Cli suite keeps this version's references equal to the code.</summary>
    [Theory]
    [InlineData("settings.md")]
    [InlineData("topic-configs.md")]
    [InlineData("group-configs.md")]
    [InlineData("metrics.md")]
    public void The_generated_reference_still_has_them(string page)
    {
        string path = $"docs/reference/{page}";
        AssertKept(Rows(FrozenManual.ReadArchive()[path]), Rows(Checkout.Read(path)));

        static IEnumerable<string> Rows(string text) => Find(text, @"(?m)(?<=^\| `)[\w.]+(?=`)");
    }

    [Fact]
    public void The_options_exist() => AssertKept(
        Find(FrozenManual.ReadArchive()["docs/reference/commands.md"], "(?<=`)--[a-z-]+"),
        CommandList.All().SelectMany(each => CommandTests.OptionsOf(each.Command)));

    /// <summary>No reference lists the JSON output of commands, and the guides mention these fields.</summary>
    [Fact]
    public void The_fields_of_json_output_exist()
    {
        string[] fields =
        [
            "consumerCount", "declaredPolicy", "entriesLeft", "failoverMaxMs", "isReady", "keyBase64", "maxMs",
            "notChecked", "valueBase64", "valueSchemaId",
        ];
        string source = string.Concat(Checkout.Sources("src").Select(Checkout.Read));

        AssertKept(fields, fields.Where(field =>
            source.Contains($"\"{field}\"") || source.Contains($" {char.ToUpperInvariant(field[0])}{field[1..]}")));
    }

    [Fact]
    public void The_types_and_members_of_the_SDK_exist() => AssertKept(
        Checkout.Read($"{FrozenManual.Folder}/sdk-names.txt").Split((char[])[' ', '\n']).Where(name => name.Length > 0),
        from file in Directory.GetFiles(AppContext.BaseDirectory, "Broker.*.dll")
        where Regex.IsMatch(Path.GetFileName(file), @"^Broker\.(Aspire|Client|Model|Protocol|Testing)\.")
        from type in Assembly.LoadFrom(file).GetExportedTypes()
        from name in type.GetMembers().Select(member => member.Name).Append(type.Name.Split('`')[0])
        select name);

    private static IEnumerable<string> Find(string text, string pattern) =>
        Regex.Matches(text, pattern).Select(match => match.Value);

    private static void AssertKept(IEnumerable<string> released, IEnumerable<string> current)
    {
        HashSet<string> gone = [.. released.Except(current)];
        Assert.NotEmpty(released);
        Breaks.None(
            from page in FrozenManual.Guides
            from name in gone
            where Regex.IsMatch(page.Value, $@"(?<![\w-]|[a-z]\.(?=[a-z])){Regex.Escape(name)}(?![\w-]|\.[a-z])")
            select $"{page.Key}: {name}");
    }
}
