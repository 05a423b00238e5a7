using System.Globalization;

namespace Broker.Server.Configuration;

/// <summary>Lowers the settings that are left at their defaults to fit the process's resource limits.</summary>
internal static class DerivedDefaults
{
    /// <summary>The buffers and state of one idle client connection.</summary>
    private const int ConnectionBytes = 16 << 10;

    public static BrokerOptions Apply(BrokerOptions options, ResourceLimits limits)
    {
        var derived = new SortedDictionary<string, string>(StringComparer.Ordinal);
        (RequestLimits requests, ConnectionLimits connections) = (options.Requests, options.Connections);
        int descriptors = limits.ClientConnections - (options.ServesHttpApi ? limits.HttpWaitingConnections : 0);
        long maxConnections = Lower(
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
                QueuedResponseBytes = Share(Settings.QueuedResponseBytes, requests.QueuedResponseBytes, 8),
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
            TailCacheBytes = Share(Settings.TailCacheBytes, options.TailCacheBytes, 16),
            RemoteCacheBytes = options.RemoteStorage.IsEnabled
                ? Share(Settings.RemoteCacheBytes, options.RemoteCacheBytes, 16)
                : options.RemoteCacheBytes,
        };

        long Share(SettingDefinition setting, long value, int divisor) =>
            Lower(setting, value, limits.Share(divisor, int.MaxValue));

        long Lower(SettingDefinition setting, long value, long limit)
        {
            bool isDefault = !options.Given.ContainsKey(setting.Key)
                && value.ToString(CultureInfo.InvariantCulture) == setting.Default;
            if (!isDefault || value <= limit)
                return value;
            derived[setting.Key] = limit.ToString(CultureInfo.InvariantCulture);
            return limit;
        }
    }
}
