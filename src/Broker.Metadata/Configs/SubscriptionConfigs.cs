using System.Collections.Immutable;
using System.Security.Cryptography;
using System.Text;

namespace Broker.Metadata;

/// <summary>
/// The configs of the share groups that are durable subscriptions. The defaults derive from the group's id, so they
/// also protect a subscription whose consumer has not connected since an upgrade.
/// </summary>
internal static class SubscriptionConfigs
{
    public const string DurablePrefix = "amqp.";

    /// <summary>Starts the id of a shared subscription that ends with its last consumer.</summary>
    public const string NonDurablePrefix = "amqp-volatile.";

    /// <summary>A hash of the filter with which the subscription was made. It is stored, but not described.</summary>
    public const string Filter = "share.subscription.filter";

    /// <summary>The text of its selector, or empty. It is stored together with <see cref="Filter"/>.</summary>
    public const string Selector = "share.subscription.selector";

    public static bool IsDurable(string group) => group.StartsWith(DurablePrefix, StringComparison.Ordinal);

    /// <summary>16 hexadecimal digits. They are stored, so the function must not change.</summary>
    public static string HashOf(string text) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)), 0, 8);

    internal static ImmutableDictionary<string, string> Defaults(string group) => QueueConfigs.SafeGroupDefaults
        .Remove(ShareConfigTable.AutoOffsetReset)
        .Add(ShareConfigTable.DeadLetterTopic, DeadLetterTopics.OfSubscription(group));
}
