using System.Globalization;
using System.Text.RegularExpressions;
using Broker.Interop.Tests.Cluster;

namespace Broker.Interop.Tests.Upgrades;

/// <summary>What a running broker reports at <c>/metrics</c>.</summary>
internal static class BrokerMetrics
{
    public static Task<string> VersionAsync(BrokerProcess broker, CancellationToken token) =>
        FindAsync(broker, @"^broker_build_info\{.*\bversion=""([^""]+)""", token);

    /// <summary>The bytes that it has read from the object store for consumers since it started.</summary>
    public static async Task<double> DownloadedBytesAsync(BrokerProcess broker, CancellationToken token)
    {
        string value = await FindAsync(broker, @"^broker_remote_downloaded_bytes_total(?:\{.*\})? (\S+)", token);
        return value.Length == 0 ? 0 : double.Parse(value, CultureInfo.InvariantCulture);
    }

    /// <summary>The sums by name, without <c>broker_</c>, and by budget: <c>memory_used_bytes heap</c>.</summary>
    public static async Task<Dictionary<string, long>> ByBudgetAsync(BrokerProcess broker, CancellationToken token) =>
        Regex.Matches(await ReadAsync(broker, token), """(?m)^broker_(\w+)\{(?:.*budget="(\w+)")?.*\} (\d\S*)""")
            .AggregateBy(
                line => $"{line.Groups[1]} {line.Groups[2]}".TrimEnd(),
                0L,
                (sum, line) => sum + (long)double.Parse(line.Groups[3].Value, CultureInfo.InvariantCulture))
            .ToDictionary();

    private static async Task<string> FindAsync(BrokerProcess broker, string pattern, CancellationToken token) =>
        Regex.Match(await ReadAsync(broker, token), pattern, RegexOptions.Multiline).Groups[1].Value;

    private static async Task<string> ReadAsync(BrokerProcess broker, CancellationToken token)
    {
        using var http = new HttpClient();
        return await http.GetStringAsync($"http://{broker.Http}/metrics", token);
    }
}
