using System.Globalization;

namespace Broker.Server.Configuration;

/// <summary>Maps the values that Kafka allows, but this broker does not, to their nearest equivalents.</summary>
internal static class KafkaValues
{
    private const long LongestMs = long.MaxValue / TimeSpan.TicksPerMillisecond;

    /// <param name="key">It may have a listener prefix.</param>
    public static string Translate(string key, string value) => WithoutListener(key) switch
    {
        "log.retention.ms" or "log.roll.ms" => AtMost(value, LongestMs),
        "log.segment.bytes" => AtMost(value, 1 << 30),

        // A double in Kafka, with Double.MAX_VALUE for no limit.
        "log.cleaner.io.max.bytes.per.second"
            when double.TryParse(value, NumberStyles.Float, CultureInfo.InvariantCulture, out double rate) && rate > 0
                && !(rate >= 65_536 && long.TryParse(value, CultureInfo.InvariantCulture, out _)) =>
            Text(long.CreateSaturating(Math.Max(rate, 65_536))),

        // The content of a store decides, and a real JKS file is reported with the command that converts it.
        "ssl.keystore.type" or "ssl.truststore.type" =>
            value.ToUpperInvariant() is "JKS" or "JCEKS" ? "PKCS12" : value.ToUpperInvariant(),
        "ssl.client.auth" or "ssl.endpoint.identification.algorithm" => value.ToLowerInvariant(),
        "ssl.enabled.protocols" => string.Join(
            ',', value.Split(',', StringSplitOptions.TrimEntries).Where(name => name is not ("TLSv1" or "TLSv1.1"))),
        "authorizer.class.name"
            when value is "kafka.security.authorizer.AclAuthorizer" or "kafka.security.auth.SimpleAclAuthorizer" =>
            "StandardAuthorizer",
        _ => value,
    };

    /// <summary>Also covers the settings that cannot be changed at run time.</summary>
    public static string TranslateStatic(string key, string value) => key switch
    {
        "connections.max.idle.ms" => value == "-1" ? Text(int.MaxValue) : AtMost(value, int.MaxValue),
        "queued.max.request.bytes" when value == "-1" => Settings.QueuedRequestBytes.Default!,
        _ => Translate(key, value),
    };

    public static string WithoutListener(string key) =>
        key.Split('.', 4) is ["listener", "name", _, var rest] ? rest : key;

    private static string AtMost(string value, long max) =>
        long.TryParse(value, CultureInfo.InvariantCulture, out long number) && number > max ? Text(max) : value;

    private static string Text(long value) => value.ToString(CultureInfo.InvariantCulture);
}
