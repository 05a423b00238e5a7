using System.Globalization;

namespace Broker.Server.Configuration;

/// <summary>Fits the settings that are left at their defaults to the process's resource limits and cores.</summary>
internal static class DerivedDefaults
{
    /// <summary>The buffers and state of one idle client connection.</summary>
    private const int ConnectionBytes = 16 << 10;

    /// <summary>Keeps every cache below 2 GiB.</summary>
    private const int MaxCacheFactor = 7;

    /// <summary>More cores move more bytes, so caches grow with every four, to hold as many seconds of them.</summary>
    public static int CacheFactor(ThreadCounts host) => Math.Clamp(host.Network / 2, 1, MaxCacheFactor);

    public static BrokerOptions Apply(BrokerOptions options, ResourceLimits limits, ThreadCounts host = default)
    {
        int cacheFactor = CacheFactor(host);
        var derived = new SortedDictionary<string, string>(StringComparer.Ordinal);
        (RequestLimits requests, ConnectionLimits connections) = (options.Requests, options.Connections);
        int descriptors = limits.ClientConnections - (options.ServesHttpApi ? limits.HttpWaitingConnections : 0);
        long maxConnections = Fit(
            Settings.Connections,
            connections.MaxConnections,
            Math.Min(descriptors, limits.HeapBytes / 8 / ConnectionBytes));
        return options with
        {
            Resources = limits,
            Derived = derived,
            Requests = requests with
            {
                MaxRequestBytes = (int)Share(Settings.RequestBytes, requests.MaxRequestBytes, 4),
                QueuedRequestBytes = Share(Settings.QueuedRequestBytes, requests.QueuedRequestBytes, 12),
                QueuedResponseBytes = Share(Settings.QueuedResponseBytes, requests.QueuedResponseBytes, 8, cacheFactor),
            },
            Connections = connections with
            {
                // Caps a configured value too: without free descriptors, storage and the runtime fail.
                MaxConnections = (int)Math.Min(maxConnections, limits.ClientConnections),
                MaxResponseBytes = (int)Share(Settings.ConnectionResponseBytes, connections.MaxResponseBytes, 32),
            },
            Compaction = options.Compaction with
            {
                TableBytes = Share(Settings.CompactionTableBytes, options.Compaction.TableBytes, 16),
                MaxDecompressedBytes = limits.DecompressionBytes,
            },
            TailCacheBytes = Share(Settings.TailCacheBytes, options.TailCacheBytes, 16, cacheFactor),
            RemoteCacheBytes = options.RemoteStorage.IsEnabled
                ? Share(Settings.RemoteCacheBytes, options.RemoteCacheBytes, 16)
                : options.RemoteCacheBytes,
        };

        long Share(SettingDefinition setting, long value, int divisor, int factor = 1) =>
            Fit(setting, value, limits.Share(divisor, int.MaxValue), factor);

        long Fit(SettingDefinition setting, long value, long limit, int factor = 1)
        {
            bool isDefault = !options.Given.ContainsKey(setting.Key)
                && value.ToString(CultureInfo.InvariantCulture) == setting.Default;
            long fitted = isDefault ? Math.Min(value * factor, limit) : value;
            if (fitted != value)
                derived[setting.Key] = fitted.ToString(CultureInfo.InvariantCulture);
            return fitted;
        }
    }
}
