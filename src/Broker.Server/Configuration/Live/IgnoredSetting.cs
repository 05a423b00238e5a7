using System.Globalization;
using Broker.Metadata;

namespace Broker.Server.Configuration.Live;

/// <summary>
/// A dynamic broker config of Kafka 4.3 that is validated, stored and described, but has no effect. Only tuning belongs
/// here, and checks that are always on: a config that protects a broker or its data must take effect.
/// </summary>
internal sealed class IgnoredSetting(string key, TopicConfigType type, string allowed, Func<string, bool> allows)
    : SettingDefinition(key, null, allowed, "Accepted for compatibility with Kafka; a dynamic value has no effect.")
{
    private const int MaxLength = 4096;

    public static readonly IReadOnlyList<IgnoredSetting> All =
    [
        .. Integers(
            1,
            "num.io.threads", "num.network.threads", "num.replica.fetchers", "num.recovery.threads.per.data.dir",
            "background.threads", "remote.fetch.max.wait.ms", "remote.log.reader.threads",
            "remote.log.manager.copier.thread.pool.size", "remote.log.manager.expiration.thread.pool.size",
            "remote.log.manager.follower.thread.pool.size"),
        .. Integers(
            0,
            "log.cleaner.threads", "log.cleaner.io.buffer.size", "log.index.interval.bytes",
            "group.consumer.assignment.interval.ms", "group.share.assignment.interval.ms",
            "group.streams.assignment.interval.ms"),
        .. Integers(4, "log.index.size.max.bytes"),
        .. Integers(
            512 << 10, "group.coordinator.cached.buffer.max.bytes", "share.coordinator.cached.buffer.max.bytes"),
        .. Longs(0, "log.cleaner.backoff.ms", "log.cleaner.dedupe.buffer.size", "log.segment.delete.delay.ms"),
        .. Longs(1, "remote.log.index.file.cache.total.size.bytes", "remote.list.offsets.request.timeout.ms"),
        .. Flags(
            "log.preallocate", "unclean.leader.election.enable", "transaction.partition.verification.enable",
            "follower.fetch.last.tiered.offset.enable", "log.message.downconversion.enable"),
        new("log.cleaner.io.buffer.load.factor", TopicConfigType.Double, "a number",
            text => double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out _)),
        .. Lists("metric.reporters", "config.providers"),
    ];

    public override TopicConfigType Type => type;

    /// <summary>Finds a setting, also with a listener prefix.</summary>
    public static IgnoredSetting? Find(string key)
    {
        if (key.Split('.', 4) is not ["listener", "name", _, var rest])
            return All.FirstOrDefault(setting => setting.Key == key);
        return rest == "num.network.threads" ? Find(rest)!.Named(key) : null;
    }

    internal override object? Read(string text) => text.Length <= MaxLength && allows(text) ? text : null;

    private static IEnumerable<IgnoredSetting> Integers(int min, params string[] keys) => keys.Select(key =>
        new IgnoredSetting(key, TopicConfigType.Int, SettingKind.Range(min, int.MaxValue),
            text => IsWhole(text, min, int.MaxValue)));

    private static IEnumerable<IgnoredSetting> Longs(long min, params string[] keys) => keys.Select(key =>
        new IgnoredSetting(key, TopicConfigType.Long, SettingKind.Range(min, long.MaxValue),
            text => IsWhole(text, min, long.MaxValue)));

    private static IEnumerable<IgnoredSetting> Flags(params string[] keys) => keys.Select(key =>
        new IgnoredSetting(key, TopicConfigType.Boolean, "true, false", text => bool.TryParse(text, out _)));

    private static IEnumerable<IgnoredSetting> Lists(params string[] keys) => keys.Select(key =>
        new IgnoredSetting(key, TopicConfigType.List, $"a list of at most {MaxLength} characters", _ => true));

    private static bool IsWhole(string text, long min, long max) =>
        long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long value)
        && value >= min && value <= max;

    private IgnoredSetting Named(string name) => new(name, type, Allowed, allows);
}
