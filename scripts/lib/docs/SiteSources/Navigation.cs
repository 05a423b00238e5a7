using System.Text.RegularExpressions;

namespace SiteSources;

/// <summary>Derives the site's sidebar from the headings and lists of the manual's index.</summary>
internal static class Navigation
{
    public static void Write(string output)
    {
        string docs = Path.Combine(output, "docs");
        string index = File.ReadAllText(Path.Combine(docs, "index.md"));
        File.WriteAllLines(
            Path.Combine(docs, "toc.yml"),
            from line in Regex.Matches(index, @"(?m)^## (?<name>.+)|^- \[(?<name>.+?)\]\((?<page>.+?)\)")
            let name = $"- name: '{line.Groups["name"].Value.Replace("'", "''")}'"
            select line.Groups["page"].Success ? $"  {name}\n    href: {line.Groups["page"]}" : $"{name}\n  items:");
    }
}
