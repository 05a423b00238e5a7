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
        return options with
        {
            Derived = derived,
            Threads = options.Threads with { Compaction = threads },
            Compaction = options.Compaction with
            {
                TableBytes = tableBytes,
                BytesPerSecond = Raise(Settings.CompactionBytes, options.Compaction.BytesPerSecond, cleaners),
            },
            TailCacheBytes = HeapShare.TailCache.Of(options.Resources, options.TailCacheBytes * caches),
            Requests = options.Requests with
            {
                QueuedResponseBytes =
                    HeapShare.QueuedResponses.Of(options.Resources, options.Requests.QueuedResponseBytes * caches),
            },
        };

        bool IsDefault(SettingDefinition setting, long value) =>
            !options.Given.ContainsKey(setting.Key) && value.ToString(CultureInfo.InvariantCulture) == setting.Default;

        long Raise(SettingDefinition setting, long value, int factor)
        {
            if (factor == 1 || !IsDefault(setting, value))
                return value;
            long raised = value * factor;
            derived[setting.Key] = raised.ToString(CultureInfo.InvariantCulture);
            return raised;
        }
    }
}
