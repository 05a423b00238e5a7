using System.Globalization;
using System.Text.RegularExpressions;
using System.Xml;
using System.Xml.Linq;

namespace Broker.TestRunner.Running;

/// <param name="Result">Pass, Fail, Skip or NotRun.</param>
/// <param name="Detail">Why it failed or was skipped.</param>
internal sealed record TestCaseResult(string Name, string Class, string Result, double Seconds, string Detail);

/// <summary>The result file of one xunit process.</summary>
/// <param name="Errors">Failures outside any test, such as that of a fixture.</param>
/// <param name="NewSeeds">The number of new seeds that its searches ran.</param>
/// <param name="FailedSeed">The lowest new seed at which a search failed.</param>
internal sealed partial record TestReport(List<TestCaseResult> Tests, int Errors, long NewSeeds, int? FailedSeed)
{
    /// <summary>A search may run this many seeds at once, so the last one need not be the one that failed.</summary>
    private const int ConcurrentSeeds = 3;

    public int Passed => Tests.Count(test => test.Result == "Pass");

    public int Failed => Errors + Tests.Count(test => test.Result == "Fail");

    public int Skipped => Tests.Count(test => test.Result is not ("Pass" or "Fail"));

    /// <summary>Null unless the process wrote the whole file.</summary>
    public static TestReport? Read(string path)
    {
        XDocument document;
        try
        {
            using var reader = XmlReader.Create(path, new XmlReaderSettings { CheckCharacters = false });
            document = XDocument.Load(reader);
        }
        catch (Exception error) when (error is FileNotFoundException or XmlException)
        {
            return null;
        }

        return new(
            [
                .. document.Descendants("test").Select(test => new TestCaseResult(
                    $"{(string?)test.Attribute("name")}".Replace("\\\"", "\"", StringComparison.Ordinal),
                    $"{(string?)test.Attribute("type")}".Split('.')[^1],
                    $"{(string?)test.Attribute("result")}",
                    (double?)test.Attribute("time") ?? 0,
                    (test.Element("reason") ?? test.Element("failure")?.Element("message"))?.Value ?? "")),
            ],
            document.Descendants("assembly").Sum(assembly => (int?)assembly.Attribute("errors") ?? 0),
            document.Descendants("test").SelectMany(SeedsOf).Sum(range => range.Last - range.First + 1L),
            document.Descendants("test").Where(test => test.Element("failure") is not null)
                .SelectMany(test => SeedsOf(test).TakeLast(1))
                .Min(range => (int?)Math.Max(range.First, range.Last - ConcurrentSeeds + 1)));
    }

    private static IEnumerable<(int First, int Last)> SeedsOf(XElement test) =>
        from range in SeedRange().Matches(test.Element("output")?.Value ?? "")
        select (int.Parse(range.Groups[1].Value, CultureInfo.InvariantCulture),
            int.Parse(range.Groups[2].Value, CultureInfo.InvariantCulture));

    /// <summary>Written by tests/Tiers/Search.cs.</summary>
    [GeneratedRegex(@"new seeds: ([0-9]{1,10}) to ([0-9]{1,10})")]
    private static partial Regex SeedRange();
}
