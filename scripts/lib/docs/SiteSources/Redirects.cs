using System.Text.Json;
using System.Text.RegularExpressions;

namespace SiteSources;

/// <summary>Turns the manual's table of moved pages into HTML pages that redirect from the earlier addresses.</summary>
internal static class Redirects
{
    public const string Table = "docs/reference/moved-pages.md";

    /// <summary>The first link of each row, with both addresses as paths from the root. An anchor may follow.</summary>
    public static Dictionary<string, string> Read(string root) =>
        Regex.Matches(File.ReadAllText(Path.Combine(root, Table)), @"(?m)^\| `(?<from>.+?)` \| \[.+?\]\((?<to>.+?)\)")
            .ToDictionary(
                row => row.Groups["from"].Value,
                row => SitePages.Relative(root, Path.Combine(root, Table, "..", row.Groups["to"].Value)));

    public static void Write(string root, string output)
    {
        Dictionary<string, string> rows = Read(root);
        foreach (string page in rows.Keys.Where(address => !address.Contains('#')))
        {
            string LinkTo(string address) =>
                SitePages.Relative(Path.GetDirectoryName(page)!, address).Replace(".md", ".html");
            string target = LinkTo(rows[page]);
            string sections = JsonSerializer.Serialize(rows.Where(row => row.Key.StartsWith($"{page}#"))
                .ToDictionary(row => row.Key[page.Length..], row => LinkTo(row.Value)));

            // The script keeps the anchor, which a refresh drops.
            File.WriteAllText(Path.Combine(output, Path.ChangeExtension(page, "html")), $"""
                <!DOCTYPE html>
                <html lang="en">
                <title>Moved</title>
                <meta name="robots" content="noindex">
                <script>location.replace({sections}[location.hash] ?? "{target}" + location.hash);</script>
                <noscript><meta http-equiv="refresh" content="0; url={target}"></noscript>
                <a href="{target}">This page has moved.</a>
                </html>
                """);
        }
    }
}
