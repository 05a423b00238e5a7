namespace Broker.Yaml;

/// <summary>Keeps one string for each of the keys that all entries of a file repeat.</summary>
internal sealed class KeyTable
{
    private const int MaxKeys = 1024;

    private readonly HashSet<string> _keys = [];

    public string Share(string key)
    {
        if (_keys.TryGetValue(key, out string? known))
            return known;
        if (_keys.Count < MaxKeys)
            _keys.Add(key);
        return key;
    }
}
