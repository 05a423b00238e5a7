namespace Broker.Protocol;

/// <summary>
/// Encodes the lists of one response whose items mostly repeat, such as the configs of many topics. Each distinct item
/// is encoded once, and the response refers to those bytes instead of holding objects or copies. One owner.
/// </summary>
/// <param name="partOf">Its result depends only on the key.</param>
internal sealed class SharedParts<TKey>(
    short version, Func<TKey, IMessagePart> partOf, IEqualityComparer<TKey>? comparer = null) : IDisposable
    where TKey : notnull
{
    private const int PageBytes = 8 << 10;

    private readonly Dictionary<TKey, ArraySegment<byte>> _encoded = new(comparer);
    private readonly List<ArraySegment<byte>> _pieces = [];
    private readonly ProtocolWriter _scratch = new();
    private ArraySegment<byte> _free = ArraySegment<byte>.Empty;

    /// <summary>The result is for <see cref="RecycledList{T}.Encoded"/>, and stays valid after disposal.</summary>
    public EncodedParts Encode(IEnumerable<TKey> keys)
    {
        (int count, int length, int newBytes) = (0, 0, 0);
        _pieces.Clear();
        foreach (TKey key in keys)
        {
            if (!_encoded.TryGetValue(key, out ArraySegment<byte> bytes))
            {
                _encoded[key] = bytes = Store(partOf(key));
                newBytes += bytes.Count;
            }

            (count, length) = (count + 1, length + bytes.Count);
            if (_pieces is [.., var last] && last.Array == bytes.Array && last.Offset + last.Count == bytes.Offset)
                _pieces[^1] = new(last.Array!, last.Offset, last.Count + bytes.Count);
            else
                _pieces.Add(bytes);
        }

        return new EncodedParts(count, [.. _pieces], length, newBytes);
    }

    public void Dispose() => _scratch.Dispose();

    private ArraySegment<byte> Store(IMessagePart part)
    {
        _scratch.Reset();
        part.Write(_scratch, version);
        int length = (int)_scratch.Length;
        if (_free.Count < length)
            _free = new byte[Math.Max(length, PageBytes)];
        ArraySegment<byte> stored = _free[..length];
        foreach (ReadOnlyMemory<byte> segment in _scratch.Segments)
        {
            segment.Span.CopyTo(_free);
            _free = _free[segment.Length..];
        }

        return stored;
    }
}

/// <summary>The items of a list, already encoded.</summary>
/// <param name="Length">The bytes of all pieces.</param>
/// <param name="NewBytes">The bytes that no earlier list of the response refers to.</param>
internal sealed record EncodedParts(int Count, ArraySegment<byte>[] Pieces, int Length, int NewBytes);
