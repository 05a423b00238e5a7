using Broker.Model;

namespace Broker.Metadata;

/// <summary>The exact id of a transient queue in admin operations. No other queue can have it, also later.</summary>
internal static class TransientIds
{
    private const string Prefix = "transient:";

    public static string Of(TopicId queue) => $"{Prefix}{queue}";

    /// <summary>Null for any other name.</summary>
    public static TopicId? Parse(string name) =>
        name.StartsWith(Prefix, StringComparison.Ordinal) && TopicId.TryParse(name[Prefix.Length..], out TopicId id)
            ? id
            : null;
}
