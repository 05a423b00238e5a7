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

    private static async Task<string> FindAsync(BrokerProcess broker, string pattern, CancellationToken token)
    {
        using var http = new HttpClient();
        string metrics = await http.GetStringAsync($"http://{broker.Http}/metrics", token);
        return Regex.Match(metrics, pattern, RegexOptions.Multiline).Groups[1].Value;
    }
}
