using Broker.Chaos.Histories;

namespace Broker.Chaos.Reports.Sections;

/// <summary>What clients did, how often it was done, and how long that took.</summary>
internal static class FunctionTable
{
    public static string Write(History history) => $"""
        <section>
        <h2>Operations</h2>
        <div class="scroll"><table>
        <tr><th>function<th class="number">ok<th class="number">fail<th class="number">info
        <th class="number">p50<th class="number">p99<th class="number">max</tr>
        {string.Join('\n', FunctionSummary.Of(history).Select(Write))}
        </table></div>
        <p class="note">fail: definitely not applied; info: outcome unknown.</p>
        </section>
        """;

    private static string Write(FunctionSummary summary) => $"""
        <tr><td>{Text.Html(summary.Function)}<td class="number">{Text.Of(summary.Ok)}
        <td class="number">{Text.Of(summary.Fail)}<td class="number">{Text.Of(summary.Info)}
        <td class="number">{Text.Of(summary.Percentile(0.5))}<td class="number">{Text.Of(summary.Percentile(0.99))}
        <td class="number">{Text.Of(summary.Percentile(1))}</tr>
        """;
}
