using System.Collections.Immutable;

namespace Broker.Chaos.Reports.Sections;

/// <summary>The failover table, and each injected fault.</summary>
internal static class FaultTable
{
    public static string Write(Report report) => report.Failovers.IsEmpty ? "" : $"""
        <section>
        <h2>Failover</h2>
        <p class="note">Each sample is the longest write pause during one fault: the time in which clients tried to
        write to a partition and nothing was acknowledged. The percentiles leave out the time in which the faults
        left no healthy majority, except for a move between sites.</p>
        <div class="scroll"><table>
        <tr><th>fault<th class="number">times<th class="number">p50<th class="number">p99<th class="number">max
        <th class="number">max without a majority<th class="number">max write pause
        {(report.Facts.Delays is null ? "" : "<th class=\"number\">max record delay")}<th>worst case</tr>
        {string.Join('\n', report.Failovers.Select(Write))}
        </table></div>
        {EachFault(report.Faults)}
        </section>
        """;

    private static string EachFault(ImmutableArray<FaultWindow> faults) => faults.IsEmpty ? "" : $"""
        <details><summary>Each fault</summary>
        <div class="scroll"><table>
        <tr><th class="number">from<th class="number">to<th>fault<th>target<th>details<th>observed effect
        <th class="number">write pause</tr>
        {string.Join('\n', faults.Select(Write))}
        </table></div>
        </details>
        """;

    private static string Write(FailoverRow row) => $"""
        <tr><td>{Text.Html(row.Fault)}<td class="number">{row.Times}<td class="number">{Text.Of(row.Failover.P50)}
        <td class="number">{Text.Of(row.Failover.P99)}<td class="number">{Text.Of(row.Failover.Max)}
        <td class="number">{Text.Of(row.WithoutMajority)}<td class="number">{Text.Of(row.Total.Max)}
        {(row.Delay is { } delay ? $"<td class=\"number\">{Text.Of(delay)}" : "")}
        <td>{Text.Html(row.Worst.Victims)} at {Text.Clock(row.Worst.From)}</tr>
        """;

    private static string Write(FaultWindow fault) => $"""
        <tr><td class="number">{Text.Clock(fault.From)}<td class="number">{Text.Clock(fault.To)}
        <td>{Text.Html(fault.Name)}<td>{Text.Html(fault.Victims)}<td class="text">{Text.Html(fault.Deeds)}
        <td class="text">{Text.Html(string.Join("; ", fault.Effects.DefaultIfEmpty("none")))}
        <td class="number">{Text.Of(fault.LongestOutage)}</tr>
        """;
}
