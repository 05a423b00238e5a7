using System.Collections.Immutable;

namespace Broker.Metadata.Exchanges;

/// <summary>Bindings by the words of their keys. A change copies only the path to its binding. Immutable.</summary>
internal sealed class KeyTrie(
    ImmutableDictionary<string, KeyTrie> children, ImmutableSortedSet<BindingDeclaration> bindings)
{
    public static readonly KeyTrie Empty = new(ImmutableDictionary<string, KeyTrie>.Empty, BindingDeclaration.None);

    public ImmutableSortedSet<BindingDeclaration> Bindings => bindings;

    public static string[] WordsOf(string key) => key == "" ? [] : key.Split('.');

    public KeyTrie? Child(string word) => children.TryGetValue(word, out KeyTrie? child) ? child : null;

    public KeyTrie With(ReadOnlySpan<string> words, BindingDeclaration binding, bool isBound)
    {
        if (words.IsEmpty)
            return Of(children, isBound ? bindings.Add(binding) : bindings.Remove(binding));
        KeyTrie child = (Child(words[0]) ?? Empty).With(words[1..], binding, isBound);
        return Of(child == Empty ? children.Remove(words[0]) : children.SetItem(words[0], child), bindings);
    }

    /// <summary>
    /// The nodes whose patterns match a topic key. All patterns advance together and never backtrack, so a node is
    /// visited at most once for each word.
    /// </summary>
    public List<KeyTrie> Match(string key)
    {
        // A '#' takes any further word, so its node stays active once it is reached.
        HashSet<KeyTrie>? lasting = null;
        List<KeyTrie> active = [];
        List<KeyTrie> previous = [];
        Enter(this);
        foreach (string word in WordsOf(key))
        {
            (previous, active) = (active, previous);
            active.Clear();
            foreach (KeyTrie node in previous)
            {
                if (lasting?.Contains(node) == true)
                    active.Add(node);
                Enter(node.Child("*"));
                if (word is not ("*" or "#"))
                    Enter(node.Child(word));
            }
        }

        return active;

        void Enter(KeyTrie? node)
        {
            while (node is not null)
            {
                active.Add(node);
                node = node.Child("#") is { } any && (lasting ??= []).Add(any) ? any : null;
            }
        }
    }

    private static KeyTrie Of(ImmutableDictionary<string, KeyTrie> next, ImmutableSortedSet<BindingDeclaration> own) =>
        next.IsEmpty && own.IsEmpty ? Empty : new(next, own);
}
