using System.Xml;
using System.Xml.Linq;
using Broker.Chaos.Histories;

namespace Broker.Chaos.Reports;

/// <summary>A run as a JUnit XML test suite, with one test case per checker.</summary>
internal static class JUnit
{
    public static void Write(Report report, string file)
    {
        string name = Clean($"chaos.{report.Facts.Workload}");
        XElement[] cases =
        [
            .. report.Verdict.Checked.Select(checker => CaseOf(report, name, checker)),
            .. report.Verdict.Skipped.Select(each => NewCase(
                name, each.Name, new XElement("skipped", new XAttribute("message", Clean(each.Reason))))),
        ];
        using StringWriter summary = new();
        Summary.Write(summary, report);
        double seconds = report.History.Operations.IsEmpty ? 0 : report.History.Operations[^1].At.TotalSeconds;
        XElement suite = new(
            "testsuite",
            new XAttribute("name", name),
            new XAttribute("tests", cases.Length),
            new XAttribute("failures", cases.Elements("failure").Count()),
            new XAttribute("errors", cases.Elements("error").Count()),
            new XAttribute("skipped", cases.Elements("skipped").Count()),
            new XAttribute("time", Math.Round(seconds, 3)),
            new XElement("properties", new XElement(
                "property",
                new XAttribute("name", "verdict"),
                new XAttribute("value", Text.Of(report.Verdict.Outcome)))),
            cases,
            new XElement("system-out", Clean(summary.ToString())));
        using FileStream output = File.Create(file);
        new XDocument(new XElement("testsuites", suite)).Save(output);
    }

    private static XElement NewCase(string suite, string checker, XElement? result) =>
        new("testcase", new XAttribute("classname", suite), new XAttribute("name", checker), result);

    private static XElement CaseOf(Report report, string suite, string checker)
    {
        XElement test = NewCase(suite, checker, result: null);
        if (report.Verdict.Findings.FirstOrDefault(each => each.Name == checker) is not { } finding)
            return test;

        string details = Clean(string.Join('\n', finding.Examples.Select(anomaly => anomaly.What)));
        string prefix = finding.IsError ? "Inconclusive: " : "";
        XAttribute message = new("message", $"{prefix}{report.MeaningOf(checker)} ({Text.Count(finding)})");
        test.Add(finding switch
        {
            { Name: Functions.FaultNotFired } => new XElement("skipped", message, details),
            { Allowed: { } why } => new XElement("system-out", $"Allowed: {why}\n{details}"),
            _ => new XElement(
                finding.IsError ? "error" : "failure", new XAttribute("type", checker), message, details),
        });
        return test;
    }

    // Programs print escape sequences, which XML cannot hold.
    private static string Clean(string text) => string.Concat(text.Where(XmlConvert.IsXmlChar));
}
