namespace Broker.Chaos.Reports.Sections;

/// <summary>How long keys could not be written to, by kind of fault and by each one.</summary>
internal static class FaultTable
{
    public static string Write(Report report)
    {
        var faults = report.Faults;
        return faults.IsEmpty ? "" : $"""
            <section>
            <h2>Unavailability</h2>
            <p class="note">The longest time during a fault in which writes to a key were attempted and none was
            acknowledged.</p>
            <div class="scroll"><table>
            <tr><th>fault<th class="number">times<th class="number">median<th class="number">longest
            <th>worst case</tr>
            {string.Join('\n', faults.GroupBy(fault => fault.Name).Select(Write))}
            </table></div>
            <details><summary>Each fault</summary>
            <div class="scroll"><table>
            <tr><th class="number">from<th class="number">to<th>fault<th>target<th>effect
            <th class="number">unavailable</tr>
            {string.Join('\n', faults.Select(Write))}
            </table></div>
            </details>
            </section>
            """;
    }

    private static string Write(IGrouping<string, FaultWindow> faults)
    {
        var rising = faults.OrderBy(fault => fault.LongestOutage).ToList();
        FaultWindow worst = rising[^1];
        return $"""
            <tr><td>{Text.Html(faults.Key)}<td class="number">{rising.Count}
            <td class="number">{Text.Of(rising[rising.Count / 2].LongestOutage)}
            <td class="number">{Text.Of(worst.LongestOutage)}
            <td>{Text.Html(worst.Victims)} at {Text.Clock(worst.From)}</tr>
            """;
    }

    private static string Write(FaultWindow fault) => $"""
        <tr><td class="number">{Text.Clock(fault.From)}<td class="number">{Text.Clock(fault.To)}
        <td>{Text.Html(fault.Name)}<td>{Text.Html(fault.Victims)}<td>{Text.Html(fault.Deeds)}
        <td class="number">{Text.Of(fault.LongestOutage)}</tr>
        """;
}
