using Broker.Metadata;
using Broker.Server.Queues.Selectors;

namespace Broker.Server.Routing;

/// <summary>The records that a durable subscription wants. Its consumers apply the filter themselves.</summary>
/// <param name="Id">Equal for equal filters. It ends with the selector.</param>
/// <param name="Selector">A record that does not match it expires without becoming a dead letter.</param>
internal sealed record SubscriptionFilter(string Id, string? Selector)
{
    /// <summary>Whether a stored filter differs from this one only in the spelling of its selector.</summary>
    public bool IsEquivalentTo(string storedHash, string? storedSelector) =>
        Selector is not null && storedSelector is not null
        && SubscriptionConfigs.HashOf(Id[..^Selector.Length] + storedSelector) == storedHash
        && TokensOf(Selector).SequenceEqual(TokensOf(storedSelector));

    private static IEnumerable<(TokenKind, string)> TokensOf(string selector)
    {
        var lexer = new SelectorLexer(selector);
        while (lexer.Next() is { Kind: not TokenKind.End } token)
            yield return (token.Kind, token.Text);
    }
}
