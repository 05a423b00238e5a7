using System.Globalization;

namespace Broker.Server.Configuration;

/// <summary>Maps the values that Kafka allows beyond a setting's range here to the nearest end of that range.</summary>
internal static class KafkaRanges
{
    public static string Clamp(string key, string value) => key switch
    {
        "log.retention.ms" or "log.roll.ms" => AtMost(value, long.MaxValue / TimeSpan.TicksPerMillisecond),
        "log.segment.bytes" => AtMost(value, 1 << 30),

        // A double in Kafka, with Double.MAX_VALUE for no limit.
        "log.cleaner.io.max.bytes.per.second"
            when double.TryParse(value, NumberStyles.Float, CultureInfo.InvariantCulture, out double rate) && rate > 0
                && !(rate >= 65_536 && long.TryParse(value, CultureInfo.InvariantCulture, out _)) =>
            Text(long.CreateSaturating(Math.Max(rate, 65_536))),
        _ => value,
    };

    public static string AtMost(string value, long max) =>
        long.TryParse(value, CultureInfo.InvariantCulture, out long number) && number > max ? Text(max) : value;

    private static string Text(long value) => value.ToString(CultureInfo.InvariantCulture);
}
