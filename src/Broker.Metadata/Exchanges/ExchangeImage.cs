using System.Collections.Immutable;

namespace Broker.Metadata.Exchanges;

/// <summary>An exchange with the bindings of which it is the source. Immutable.</summary>
public sealed record ExchangeImage(ExchangeDeclaration Declaration)
{
    public ImmutableSortedSet<BindingDeclaration> Bindings { get; private init; } = BindingDeclaration.None;

    /// <summary>The index of a topic exchange, or of a direct one, whose keys count as one word.</summary>
    internal KeyTrie Keys { get; private init; } = KeyTrie.Empty;

    internal ExchangeImage With(BindingDeclaration binding, bool isBound) => this with
    {
        Bindings = isBound ? Bindings.Add(binding) : Bindings.Remove(binding),
        Keys = Declaration.MatchType switch
        {
            ExchangeDeclaration.Direct => Keys.With([binding.RoutingKey], binding, isBound),
            ExchangeDeclaration.Topic => Keys.With(KeyTrie.WordsOf(binding.RoutingKey), binding, isBound),
            _ => Keys,
        },
    };
}
