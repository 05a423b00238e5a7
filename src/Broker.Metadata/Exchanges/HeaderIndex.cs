using System.Collections.Immutable;
using System.Runtime.InteropServices;
using Broker.Metadata.Fields;

namespace Broker.Metadata.Exchanges;

/// <summary>
/// The bindings of a headers exchange, in a trie of the hashes of their conditions. A binding that needs all its
/// conditions is at the end of their path, and one that needs any is below each of them. Immutable.
/// </summary>
internal sealed class HeaderIndex(
    ImmutableDictionary<ulong, HeaderIndex> children, ImmutableSortedSet<BindingDeclaration> bindings)
{
    /// <summary>Limits the nodes of one binding. Further conditions are only checked.</summary>
    private const int MaxConditions = 8;

    public static readonly HeaderIndex Empty = new([], BindingDeclaration.None);

    public HeaderIndex With(BindingDeclaration binding, bool isBound)
    {
        ulong[] hashes =
        [
            .. ConditionsOf(binding.Arguments, out bool needsOne).Take(MaxConditions + 1)
                .Select(each => HashOf(each.Name, each.Value)),
        ];
        return !needsOne ? With(hashes.AsSpan(0, Math.Min(hashes.Length, MaxConditions)), binding, isBound)
            : hashes.Length > MaxConditions ? With([], binding, isBound)
            : hashes.Aggregate(this, (index, hash) => index.With([hash], binding, isBound));
    }

    /// <summary>The hashes of all conditions that a message's headers can meet.</summary>
    public static HashSet<ulong> HashesOf(Dictionary<string, FieldValue> headers)
    {
        HashSet<ulong> hashes = new(2 * headers.Count);
        foreach ((string name, FieldValue value) in headers)
        {
            hashes.Add(HashOf(name, value));
            hashes.Add(HashOf(name, FieldValue.Void));
        }

        return hashes;
    }

    /// <summary>The bindings that match a message, in their order.</summary>
    /// <param name="headers">The first value of each name.</param>
    /// <param name="hashes">From <see cref="HashesOf"/>.</param>
    public IEnumerable<BindingDeclaration> Match(Dictionary<string, FieldValue> headers, HashSet<ulong> hashes)
    {
        List<BindingDeclaration> found = [];
        Collect(hashes, found);
        found.Sort(BindingDeclaration.None.KeyComparer);
        return found.Where((each, i) => (i == 0 || !ReferenceEquals(each, found[i - 1])) && Matches(each, headers));
    }

    private static bool Matches(BindingDeclaration binding, Dictionary<string, FieldValue> headers)
    {
        var conditions = ConditionsOf(binding.Arguments, out bool needsOne);
        foreach ((string name, FieldValue wanted) in conditions)
        {
            bool isMatch = headers.TryGetValue(name, out FieldValue value)
                && (wanted.Kind == FieldKind.Void || wanted.IsEquivalentTo(value));
            if (isMatch == needsOne)
                return isMatch;
        }

        return !needsOne;
    }

    private static IEnumerable<(string Name, FieldValue Value)> ConditionsOf(FieldTable arguments, out bool needsOne)
    {
        string? mode = arguments["x-match"].AsText;
        needsOne = mode is "any" or "any-with-x";
        return mode is "all-with-x" or "any-with-x"
            ? arguments.Fields.Where(each => each.Name != "x-match")
            : arguments.Fields.Where(each => !each.Name.StartsWith("x-", StringComparison.Ordinal));
    }

    /// <summary>Values for which <see cref="FieldValue.IsEquivalentTo"/> holds have the same hash.</summary>
    private static ulong HashOf(string name, FieldValue value)
    {
        // Adding zero turns a negative zero into a positive one.
        long content = value.AsInteger
            ?? (value.AsDouble is { } real ? BitConverter.DoubleToInt64Bits(real + 0.0)
                : value.AsBool is { } flag ? (flag ? 1 : 0)
                : unchecked((long)ConsistentHash.Hash(value.Payload.Span)));
        ulong ofName = ConsistentHash.Hash(MemoryMarshal.AsBytes(name.AsSpan()));
        return ConsistentHash.Mix(ofName ^ ConsistentHash.Mix(unchecked((ulong)content)));
    }

    private static HeaderIndex Of(
        ImmutableDictionary<ulong, HeaderIndex> next, ImmutableSortedSet<BindingDeclaration> own) =>
        next.IsEmpty && own.IsEmpty ? Empty : new(next, own);

    private HeaderIndex With(ReadOnlySpan<ulong> path, BindingDeclaration binding, bool isBound)
    {
        if (path.IsEmpty)
            return Of(children, isBound ? bindings.Add(binding) : bindings.Remove(binding));
        HeaderIndex child = children.GetValueOrDefault(path[0], Empty).With(path[1..], binding, isBound);
        return Of(child == Empty ? children.Remove(path[0]) : children.SetItem(path[0], child), bindings);
    }

    /// <summary>Each node goes through the smaller of its children and the message's hashes.</summary>
    private void Collect(HashSet<ulong> hashes, List<BindingDeclaration> found)
    {
        found.AddRange(bindings);
        if (children.Count <= hashes.Count)
        {
            foreach ((ulong hash, HeaderIndex child) in children)
            {
                if (hashes.Contains(hash))
                    child.Collect(hashes, found);
            }

            return;
        }

        foreach (ulong hash in hashes)
            children.GetValueOrDefault(hash)?.Collect(hashes, found);
    }
}
