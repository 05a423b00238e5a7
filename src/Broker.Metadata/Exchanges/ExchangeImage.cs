using System.Collections.Immutable;

namespace Broker.Metadata.Exchanges;

/// <summary>An exchange with the bindings of which it is the source. Immutable.</summary>
internal sealed record ExchangeImage(ExchangeDeclaration Declaration)
{
    public ImmutableSortedSet<BindingDeclaration> Bindings { get; private init; } = BindingDeclaration.None;

    /// <summary>The index of a topic exchange, or of a direct one, whose keys count as one word.</summary>
    internal KeyTrie Keys { get; private init; } = KeyTrie.Empty;

    /// <summary>The index of a headers exchange.</summary>
    internal HeaderIndex Headers { get; private init; } = HeaderIndex.Empty;

    /// <summary>The bindings whose destination has this name, in order.</summary>
    internal IEnumerable<BindingDeclaration> BindingsTo(string destination)
    {
        // No binding to that name sorts before this one.
        int index = Bindings.IndexOf(new(Declaration.VirtualHost, Declaration.Name, BindingKind.Queue, destination));
        for (int i = index < 0 ? ~index : index; i < Bindings.Count && Bindings[i].Destination == destination; i++)
            yield return Bindings[i];
    }

    internal ExchangeImage With(BindingDeclaration binding, bool isBound) => this with
    {
        Bindings = isBound ? Bindings.Add(binding) : Bindings.Remove(binding),
        Keys = Declaration.MatchType switch
        {
            ExchangeDeclaration.Direct => Keys.With([binding.RoutingKey], binding, isBound),
            ExchangeDeclaration.Topic => Keys.With(KeyTrie.WordsOf(binding.RoutingKey), binding, isBound),
            _ => Keys,
        },
        Headers = Declaration.MatchType == ExchangeDeclaration.Headers ? Headers.With(binding, isBound) : Headers,
    };
}
