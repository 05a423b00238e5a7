namespace Broker.Chaos.Reports.Sections;

/// <summary>What the run exercised, and how to cover the rest.</summary>
internal static class CoverageTable
{
    public static string Write(Report report) => report.Exercises.IsEmpty ? "" : $"""
        <section>
        <h2>Coverage</h2>
        <div class="scroll"><table>
        <tr><th>situation<th class="number">observed<th>to cover it</tr>
        {string.Join('\n', report.Exercises.OrderBy(each => each.Times == 0).Select(Write))}
        </table></div>
        </section>
        """;

    private static string Write(Exercise exercise) => $"""
        <tr><td>{Text.Html(exercise.Name)}
        <td class="number {(exercise.Times == 0 ? "info" : "ok")}">{Text.Of(exercise.Times)}
        <td class="text">{(exercise.Times == 0 ? Text.Html(exercise.Remedy) : "")}</tr>
        """;
}
