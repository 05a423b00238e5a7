namespace Broker.Server.Budgets;

/// <summary>The bytes that each owner holds. An owner that holds none has no entry. Not thread-safe.</summary>
internal sealed class OwnerSizes
{
    private readonly Dictionary<string, long> _bytes = new(StringComparer.Ordinal);

    public IReadOnlyDictionary<string, long> All => _bytes;

    public long Of(string owner) => _bytes.GetValueOrDefault(owner);

    public void Add(string owner, long bytes)
    {
        if (Of(owner) + bytes is not 0 and long sum)
            _bytes[owner] = sum;
        else if (_bytes.Remove(owner) && _bytes.Count < _bytes.Capacity / 8)
            _bytes.TrimExcess();
    }
}
