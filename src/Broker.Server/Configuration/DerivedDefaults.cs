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
            Math.Min(descriptors, HeapShare.Connections.BytesOf(limits) / ConnectionBytes));
        return options with
        {
            Resources = limits,
            Derived = derived,
            Requests = requests with
            {
                MaxRequestBytes = (int)Share(Settings.RequestBytes, requests.MaxRequestBytes, HeapShare.Request),
                QueuedRequestBytes =
                    Share(Settings.QueuedRequestBytes, requests.QueuedRequestBytes, HeapShare.QueuedRequests),
                QueuedResponseBytes = HeapShare.QueuedResponses.Of(limits, requests.QueuedResponseBytes),
            },
            Connections = connections with
            {
                // Caps a configured value too: without free descriptors, storage and the runtime fail.
                MaxConnections = (int)Math.Min(maxConnections, limits.ClientConnections),
                MaxResponseBytes = HeapShare.ConnectionResponses.Of(limits, connections.MaxResponseBytes),
            },
            Compaction = options.Compaction with
            {
                TableBytes =
                    Share(Settings.CompactionTableBytes, options.Compaction.TableBytes, HeapShare.CompactionTable),
                MaxDecompressedBytes = limits.DecompressionBytes,
            },
            TailCacheBytes = HeapShare.TailCache.Of(limits, options.TailCacheBytes),
            RemoteCacheBytes = options.RemoteStorage.IsEnabled
                ? Share(Settings.RemoteCacheBytes, options.RemoteCacheBytes, HeapShare.RemoteCache)
                : options.RemoteCacheBytes,
        };

        long Share(SettingDefinition setting, long value, HeapShare share) => Lower(setting, value, share.Of(limits));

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
