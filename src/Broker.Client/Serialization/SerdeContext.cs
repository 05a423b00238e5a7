namespace Broker.Client;

/// <summary>The record that an <see cref="IAsyncSerde{T}"/> is called for.</summary>
/// <param name="Topic">The record's topic.</param>
/// <param name="IsKey">True for the record's key, false for its value.</param>
public readonly record struct SerdeContext(string Topic, bool IsKey)
{
    /// <summary>The record's headers, in order. Names may repeat.</summary>
    public IReadOnlyList<KeyValuePair<string, byte[]?>> Headers { get => field ?? []; init; }
}
