using System.Collections.Concurrent;
using System.Globalization;
using Broker.Chaos.Clusters;
using Broker.Chaos.Harness.Soak.Resources;

namespace Broker.Chaos.Harness.Soak;

/// <summary>
/// Sums metrics over all brokers and their restarts. A killed broker takes its last seconds with it, so each sum is a
/// lower bound.
/// </summary>
internal sealed class BrokerCounters(NodeCluster cluster, Demotions demotions)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(3);

    private readonly ConcurrentDictionary<(int Process, string Metric), double> _latest = new();
    private readonly ConcurrentDictionary<int, HeapSample> _heaps = new();

    public static IReadOnlyDictionary<string, string> Meanings { get; } = new Dictionary<string, string>
    {
        ["broker_remote_uploaded_bytes_total"] = "bytes uploaded to the store",
        ["broker_remote_downloaded_bytes_total"] = "bytes read from the store",
        ["broker_backup_points_total"] = "backup points written",
        ["broker_balancer_moves_total"] = "moves started by the balancer",
    };

    public long this[string metric] => (long)_latest.Where(each => each.Key.Metric == metric).Sum(each => each.Value);

    public HeapSample HeapOf(int process) => _heaps.GetValueOrDefault(process);

    public async Task RunAsync(CancellationToken until)
    {
        using HttpClient http = cluster.CreateHttpClient(RequestTimeout);
        while (await Deadline.SleepAsync(Interval, until))
            await Task.WhenAll(cluster.Nodes.Select(node => ScrapeAsync(http, node, until)));
    }

    // A line has the name and labels, the value, and possibly a timestamp.
    private static double Sum(string[] lines, string metric, string label = "") => lines
        .Where(line => line.StartsWith(metric + "{", StringComparison.Ordinal))
        .Where(line => line.Contains(label, StringComparison.Ordinal))
        .Select(line => line[(line.LastIndexOf('}') + 2)..].Split(' ')[0])
        .Sum(value => double.Parse(value, CultureInfo.InvariantCulture));

    private async Task ScrapeAsync(HttpClient http, Node node, CancellationToken until)
    {
        try
        {
            int? process = node.ProcessId;
            string text = await http.GetStringAsync(cluster.UrlOf(node.Addresses.Http, "metrics"), until);
            if (process is null || process != node.ProcessId)
                return;

            string[] lines = text.Split('\n');
            foreach (string metric in Meanings.Keys.Concat(Demotions.Metrics))
                _latest[(process.Value, metric)] = Sum(lines, metric);
            _heaps[process.Value] = new(
                (long)Sum(lines, "broker_memory_live_bytes"),
                (long)Sum(lines, "broker_memory_used_bytes", "budget=\"heap\""),
                (long)Sum(lines, "broker_state_used_bytes", "budget=\"total\""));

            foreach (string metric in Demotions.Metrics.Where(each => text.Contains(each, StringComparison.Ordinal)))
                demotions.Observe(node.Id, process.Value, metric, _latest[(process.Value, metric)]);
        }
        catch (Exception down) when (down is HttpRequestException or OperationCanceledException)
        {
            // A fault has hit the broker.
        }
    }
}
