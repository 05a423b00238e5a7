using System.Text.RegularExpressions;
using Broker.Cli.Tests.Contracts;

namespace Broker.Cli.Tests.Reference;

/// <summary>Formats the code's descriptions for a page in docs/reference.</summary>
internal static class Markdown
{
    public static string Blocks(params IEnumerable<string> blocks) =>
        string.Join("\n\n", blocks.Where(block => block != ""));

    /// <summary>Empty if there are no rows.</summary>
    public static string Table(string[] columns, IEnumerable<string[]> rows)
    {
        string body = string.Concat(rows.Select(row => $"\n| {string.Join(" | ", row.Select(Cell))} |"));
        string rule = string.Concat(columns.Select(_ => "---|"));
        return body == "" ? "" : $"| {string.Join(" | ", columns)} |\n|{rule}{body}";
    }

    public static string Code(params IEnumerable<string> values) =>
        string.Join(", ", values.Select(value => value == "" ? "empty" : $"`{value}`"));

    public static string Cell(string text) => Text(text).Replace("|", @"\|");

    /// <summary>Keeps code spans and links, and escapes other markup. A link names a page without its folder.</summary>
    public static string Text(string text)
    {
        text = Regex.Replace(
            text, @"`[^`]*`|[\\<*$~]|(?<![^\W_])[_@]", match => match.Length > 1 ? match.Value : $@"\{match}");
        return Regex.Replace(text, @"(?<=\]\()[\w-]+\.md", page => PathOf(page.Value)).ReplaceLineEndings("<br>");
    }

    private static string PathOf(string page)
    {
        string docs = Path.Combine(Checkout.Root, "docs");
        return Directory.GetDirectories(docs).Select(folder => Path.Combine(folder, page)).Where(File.Exists).ToArray()
            is [var path]
            ? Path.GetRelativePath(Path.Combine(docs, "reference"), path).Replace('\\', '/')
            : throw new FileNotFoundException($"A description links to {page}, which must be in one folder of docs.");
    }
}
