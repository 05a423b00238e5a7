using System.Security.Cryptography;
using System.Text;

namespace Broker.Metadata.Exchanges;

/// <summary>Maps the names of virtual hosts and queues, which may be any text, to topic names.</summary>
internal static class TopologyNames
{
    public const string DefaultHost = "/";
    public const string GeneratedPrefix = "amq.gen-";
    public const string DirectReplyTo = "amq.rabbitmq.reply-to";
    public const int MaxBytes = 255;

    /// <summary>Leaves space for <see cref="QueueConfigs.DeadLetterSuffix"/>.</summary>
    private const int MaxQueueLength = TopicNames.MaxLength - 4;
    private const int MaxPrefixLength = 100;
    private const int HashDigits = 12;
    private const int Aliases = 8;

    /// <summary>Topics or groups with these prefixes are the broker's own.</summary>
    private static readonly string[] BrokerPrefixes =
        ["__", GeneratedTopics.TemporaryPrefix, SubscriptionConfigs.DurablePrefix];

    public static bool IsReserved(string name) => name.StartsWith("amq.", StringComparison.Ordinal);

    /// <summary>Names a queue as RabbitMQ's reply texts do.</summary>
    public static string OfQueue(string host, string name) => $"queue '{name}' in vhost '{host}'";

    public static string OfExchange(string host, string name) => $"exchange '{name}' in vhost '{host}'";

    /// <summary>The start of a virtual host's topic, group and exchange names in ACLs and team limits.</summary>
    public static string PrefixOf(string host)
    {
        if (host == DefaultHost)
            return "";
        string name = host.TrimStart('/');
        return name != "" && IsUsable(name + ".", MaxPrefixLength) && !IsReserved(name + ".")
            ? name + "."
            : Alias(name.Replace('.', '-'), host, MaxPrefixLength) + ".";
    }

    /// <summary>
    /// The names for a queue's topic, in order of preference. An alias keeps the legal start of the name, and so stays
    /// within the prefix of its team.
    /// </summary>
    public static IEnumerable<string> TopicsFor(string host, string queue)
    {
        string name = PrefixOf(host) + queue;
        if (IsUsable(name, MaxQueueLength))
            yield return name;
        for (int i = 0; i < Aliases; i++)
            yield return Alias(name, $"{i}/{host.Length}/{host}{queue}", MaxQueueLength);
    }

    private static bool IsUsable(string name, int longest) => name.Length <= longest && TopicNames.Check(name) is null
        && !IsOfBroker(name) && !InternalTopics.IsInternal(name);

    private static bool IsOfBroker(string name) =>
        Array.Exists(BrokerPrefixes, prefix => name.StartsWith(prefix, StringComparison.Ordinal));

    private static string Alias(string name, string identity, int longest)
    {
        string slug = string.Concat(name.Select(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '_' ? c : '-'));

        // A command line would take a leading dash for an option.
        if (IsOfBroker(slug) || (slug is "" or ['-', ..] && !name.StartsWith('-')))
            slug = "q" + slug;
        string hash = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(identity)), 0, HashDigits / 2);
        return $"{slug[..Math.Clamp(longest - HashDigits - 1, 1, slug.Length)]}-{hash}";
    }
}
