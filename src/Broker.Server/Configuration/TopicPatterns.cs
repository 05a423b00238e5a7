using Broker.Metadata;

namespace Broker.Server.Configuration;

/// <summary>A comma-separated list of topic names. A name that ends with a star is a prefix.</summary>
internal sealed class TopicPatterns(string list)
{
    private readonly string[] _patterns =
        list.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);

    public static bool IsValid(string list) => new TopicPatterns(list)._patterns.All(
        pattern => pattern == "*" || TopicNames.Check(pattern.EndsWith('*') ? pattern[..^1] : pattern) is null);

    public bool Matches(string topic) => _patterns.Any(pattern =>
        pattern.EndsWith('*') ? topic.AsSpan().StartsWith(pattern.AsSpan()[..^1]) : topic == pattern);
}
