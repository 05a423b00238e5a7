using Broker.Cli.Tests.Contracts;
using static Broker.Cli.Tests.Reference.Markdown;

namespace Broker.Cli.Tests.Reference;

/// <summary>A broker's Prometheus series. MonitoringTests compares the page with what real brokers serve.</summary>
internal static class MetricPage
{
    public static string Render() => Blocks(
        """
        # Metrics

        Every series has a `broker` label. Request and flush series appear at their first event. The runtime's
        `dotnet_*` metrics are served too. [Metrics, alerts and logs](../operate/monitoring.md) explains how to collect
        and aggregate them.
        """,
        Table(
            ["metric", "type", "other labels", "description"],
            from each in MetricList.OfBrokers.OrderBy(each => each.SeriesName, StringComparer.Ordinal)
            let text = each.Description ?? throw new InvalidOperationException($"{each.Name} needs a description.")
            select new[] { Code(each.SeriesName), each.SeriesType, Code(each.Labels), text }));
}
