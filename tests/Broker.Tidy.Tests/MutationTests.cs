using System.Text.RegularExpressions;
using System.Xml.Linq;
using Broker.Mutants.Build;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Xunit;

namespace Broker.Tidy.Tests;

/// <summary>Finds the changes that break the mutation tests, without compiling the mutated sources.</summary>
public sealed partial class MutationTests
{
    private const string Mutants = "tests/Broker.Mutants/Broker.Mutants.csproj";
    private const string BrokenBroker = "jepsen-style-tests/Broken/broken-broker.proj";

    private static readonly string[] ScenarioLists =
        ["tests/Broker.Simulation/Running/WorldKind.cs", "tests/Broker.Mutants/Scenarios.cs"];

    private static readonly string[] Files =
    [
        .. new[] { "src", "tests", "jepsen-style-tests" }.SelectMany(folder =>
            Repository.FilesBelow(folder, "*.cs").Concat(Repository.FilesBelow(folder, "*.mutation"))),
    ];

    [Theory]
    [InlineData(Mutants, "Mutation", "MutatedSource")]
    [InlineData(BrokenBroker, "Bug", "Source")]
    public void Each_edit_applies_exactly_once(string project, string mutations, string sources) => Report.None(
        from failed in Mutation.Apply(
            Items(project, mutations).Select(Read), Items(project, sources).ToDictionary(path => path, Repository.Read))
        select $"{failed.Mutation.Path}: {failed.Error}",
        "a mutation follows the source that it edits");

    [Fact]
    public void A_mutation_is_enabled_by_its_unique_file_name() => Report.None(
        from named in Files.Where(path => path.EndsWith(".mutation", StringComparison.Ordinal)).Select(Read)
            .GroupBy(mutation => mutation.Name)
        from mutation in named
        let switches = Switch().Matches(mutation.Text).Select(match => match.Groups[1].Value).Distinct()
        where named.Count() > 1 || !switches.SequenceEqual([mutation.Name])
        select mutation.Path,
        "a mutation calls Mutant.Is with its own file name, which no other mutation has");

    [Theory]
    [InlineData(Mutants, "Compile")]
    [InlineData(Mutants, "MutatedSource")]
    [InlineData(Mutants, "Mutation")]
    [InlineData(BrokenBroker, "Bug")]
    public void Linked_files_exist(string project, string item) => Report.None(
        from element in Elements(project, item)
        from pattern in Patterns(project, element, "Include")
        where !Matching(pattern).Any()
        select pattern,
        $"each {item} item of {project} matches a file");

    [Fact]
    public void A_mutation_names_the_tests_or_scenarios_that_catch_it()
    {
        HashSet<string> linked = [.. Items(Mutants, "Compile")];
        string[] tests = [.. Repository.Sources.Where(file => linked.Contains(file.Path)).SelectMany(TestsIn)];
        string scenarios = string.Concat(ScenarioLists.Select(Repository.Read));

        Report.None(
            Items(Mutants, "Mutation").Select(Read)
                .SelectMany(Errors, (mutation, error) => $"{mutation.Path}: {error}"),
            "a mutation has a line 'test: NAME' or 'scenario: NAME'");

        IEnumerable<string> Errors(Mutation mutation) => mutation is { Tests: [], Scenarios: [] }
            ? ["it names neither"]
            : mutation.Tests.Where(name => !tests.Any(test => Mutation.Selects(name, test)))
                .Select(name => $"{Mutants} links no test in {name}")
                .Concat(mutation.Scenarios
                    .Where(name => !scenarios.Contains($"(\"{name}\",", StringComparison.Ordinal))
                    .Select(name => $"there is no scenario {name}"));
    }

    private static Mutation Read(string path) => new(path, Repository.Read(path));

    private static IEnumerable<string> TestsIn(SourceFile file) =>
        from space in file.Unit.Members.OfType<BaseNamespaceDeclarationSyntax>()
        from type in space.Members.OfType<ClassDeclarationSyntax>()
        from method in type.Members.OfType<MethodDeclarationSyntax>()
        where method.AttributeLists.SelectMany(list => list.Attributes)
            .Any(attribute => attribute.Name.ToString() is "Fact" or "Theory" or "Property" or "TieredProperty")
        select $"{space.Name}.{type.Identifier.ValueText}.{method.Identifier.ValueText}";

    /// <summary>The files of an MSBuild item, as paths from the root.</summary>
    private static IEnumerable<string> Items(string project, string item) => Elements(project, item)
        .SelectMany(element => Patterns(project, element, "Include").SelectMany(Matching)
            .Except(Patterns(project, element, "Exclude").SelectMany(Matching)))
        .Distinct();

    private static XElement[] Elements(string project, string item)
    {
        XElement[] elements = [.. XDocument.Parse(Repository.Read(project)).Descendants(item)];
        Assert.NotEmpty(elements);
        return elements;
    }

    /// <summary>The globs of an attribute, from the root, with the project's own properties expanded.</summary>
    private static IEnumerable<string> Patterns(string project, XElement element, string attribute) =>
        Property().Replace(element.Attribute(attribute)?.Value ?? "", match => match.Groups[1].Value == "Root"
                ? Repository.Root + "/"
                : element.Document!.Descendants(match.Groups[1].Value).Single().Value)
            .Split(';', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
            .Select(glob => Repository.Relative(Path.Combine(Repository.Root, Path.GetDirectoryName(project)!, glob)));

    private static IEnumerable<string> Matching(string glob)
    {
        string pattern = Regex.Escape(glob).Replace(@"\*\*/", "(.*/)?").Replace(@"\*\*", ".*").Replace(@"\*", "[^/]*");
        var whole = new Regex($"^{pattern}$");
        return Files.Where(path => whole.IsMatch(path));
    }

    [GeneratedRegex("""Mutant\.Is\(\s*"([^"]*)"\)""")]
    private static partial Regex Switch();

    [GeneratedRegex(@"\$\((\w+)\)")]
    private static partial Regex Property();
}
