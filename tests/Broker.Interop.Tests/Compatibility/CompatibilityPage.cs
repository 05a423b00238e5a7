using System.Text;

namespace Broker.Interop.Tests.Compatibility;

/// <summary>What docs/reference/compatibility.md says between its marks.</summary>
internal static class CompatibilityPage
{
    private const string Begin = "<!-- tried: begin -->";
    private const string End = "<!-- tried: end -->";

    private static string File => Path.Combine(Tree.Root, "docs", "reference", "compatibility.md");

    /// <param name="capabilities">Rows that were tried, each by every client that can.</param>
    public static string Render(IEnumerable<Capability> capabilities)
    {
        var text = new StringBuilder();
        text.Append("| |").AppendJoin(" |", Capabilities.Clients.Select(client => $" `{client}`")).AppendLine(" |");
        text.Append("|---|").AppendJoin("", Capabilities.Clients.Select(_ => ":-:|")).AppendLine();
        foreach (Capability capability in capabilities)
        {
            text.Append($"| {capability.Name} |").AppendJoin(" |", Capabilities.Clients.Select(client =>
                MarkOf(client, capability))).AppendLine(" |");
        }

        text.AppendLine();
        foreach (var reason in Capabilities.Missing.Concat(Capabilities.Fragile)
            .GroupBy(each => (each.Key.Client, each.Value)))
        {
            text.AppendLine(
                $"- `{reason.Key.Client}`, {string.Join("; ", reason.Select(each => each.Key.Capability))}: "
                + $"{reason.Key.Value}.");
        }

        return text.ToString();
    }

    private static string MarkOf(string client, Capability capability) =>
        Capabilities.CanWithoutBroker(client, capability) ? " ✓"
        : Capabilities.Can(client, capability) ? " (✓)"
        : " –";

    public static string Read()
    {
        string page = System.IO.File.ReadAllText(File);
        int begin = page.IndexOf(Begin, StringComparison.Ordinal) + Begin.Length;
        return page[begin..page.IndexOf(End, StringComparison.Ordinal)].Trim('\n') + "\n";
    }

    public static void Write(string table)
    {
        string page = System.IO.File.ReadAllText(File);
        int begin = page.IndexOf(Begin, StringComparison.Ordinal) + Begin.Length;
        int end = page.IndexOf(End, StringComparison.Ordinal);
        System.IO.File.WriteAllText(File, $"{page[..begin]}\n{table}{page[end..]}");
    }
}
