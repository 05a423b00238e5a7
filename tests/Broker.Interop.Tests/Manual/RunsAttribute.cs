namespace Broker.Interop.Tests.Manual;

/// <summary>Names the shell blocks that a test runs from a page's text. <see cref="CoverageTests"/> reads it.</summary>
/// <param name="headings">For any block but a heading's first, with its number, as in <c>Run a drill#2</c>.</param>
[AttributeUsage(AttributeTargets.Method, AllowMultiple = true)]
internal sealed class RunsAttribute(string page, params string[] headings) : Attribute
{
    public string Page => page;

    public string[] Headings => headings;

    public IEnumerable<string> Ids => Headings.Select(heading => $"{Page}#{heading}");
}
