using System.Globalization;

namespace Broker.Server.Configuration;

/// <summary>Raises the default cache sizes and compaction limits on a large host, if the operator allows it.</summary>
internal static class HostScaling
{
    /// <summary>Keeps the budget for responses below 2 GiB.</summary>
    private const int MaxCacheFactor = 7;

    private const long KeyTableBytes = 128 << 20;

    /// <summary>Call after <see cref="DerivedDefaults.Apply"/>. A default that it has lowered stays low.</summary>
    public static BrokerOptions Apply(BrokerOptions options, ThreadCounts host)
    {
        if (!options.Threads.ScalesWithHost)
            return options;

        var derived = new SortedDictionary<string, string>(
            options.Derived?.ToDictionary() ?? [], StringComparer.Ordinal);

        // A configured buffer size limits the threads, but not the rate.
        int set = options.Threads.Compaction;
        int cleaners = set > 0 ? Math.Min(set, host.Compaction) : host.Compaction;
        long tableBytes = Raise(Settings.CompactionTableBytes, options.Compaction.TableBytes, cleaners);
        int threads = set > 0 ? set : (int)Math.Clamp(tableBytes / KeyTableBytes, 1, cleaners);
        int caches = Math.Clamp(host.Network / 2, 1, MaxCacheFactor);
        long maxTail = HeapShare.TailCache.BytesOf(options.Resources);
        long maxResponses = HeapShare.QueuedResponses.BytesOf(options.Resources);
        return options with
        {
            Derived = derived,
            Threads = options.Threads with { Compaction = threads },
            Compaction = options.Compaction with
            {
                TableBytes = tableBytes,
                BytesPerSecond = Raise(Settings.CompactionBytes, options.Compaction.BytesPerSecond, cleaners),
            },
            TailCacheBytes = Raise(Settings.TailCacheBytes, options.TailCacheBytes, caches, maxTail),
            Requests = options.Requests with
            {
                QueuedResponseBytes =
                    Raise(Settings.QueuedResponseBytes, options.Requests.QueuedResponseBytes, caches, maxResponses),
            },
        };

        bool IsDefault(SettingDefinition setting, long value) =>
            !options.Given.ContainsKey(setting.Key) && value.ToString(CultureInfo.InvariantCulture) == setting.Default;

        long Raise(SettingDefinition setting, long value, int factor, long max = long.MaxValue)
        {
            long raised = IsDefault(setting, value) ? Math.Min(value * factor, max) : value;
            if (raised <= value)
                return value;
            derived[setting.Key] = raised.ToString(CultureInfo.InvariantCulture);
            return raised;
        }
    }
}
