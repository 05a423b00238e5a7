namespace Broker.Server.Budgets;

/// <summary>
/// Stops the growth of client state and of the schema registry when the heap is short. Neither can shrink by itself,
/// and both budgets together leave too little to serve clients, or to load them after a restart. Thread-safe.
/// </summary>
internal sealed class StoredState(long heapBytes, StateBudget total)
{
    /// <summary>The heap of a broker without topics.</summary>
    private const long FixedBytes = 16 << 20;

    private readonly Lock _gate = new();
    private long _schemaBytes;
    private long _schemaLimit = long.MaxValue;
    private bool _isShort;
    private bool _isExhausted;

    /// <summary>Applies in addition to the registry's own limit.</summary>
    public long SchemaLimit => Volatile.Read(ref _schemaLimit);

    /// <summary>Whether a registry of this size and the client state together would take too much.</summary>
    public bool IsLargeWith(long schemaBytes) =>
        Math.Min(total.Used, heapBytes / 2) + schemaBytes
            > Math.Max((heapBytes / 3 * 2) - FixedBytes, heapBytes / 16 * 9);

    public void SetSchemaBytes(long bytes)
    {
        lock (_gate)
        {
            _schemaBytes = bytes;
            Apply();
        }
    }

    /// <summary>Call it periodically.</summary>
    public void SetPressure(bool isShort, bool isExhausted)
    {
        lock (_gate)
        {
            (_isShort, _isExhausted) = (isShort, isExhausted);
            Apply();
        }
    }

    // Each budget keeps its reserve, and some space so that ordinary growth outlasts a burst of traffic.
    private long FrozenAt(long used) => Math.Max(used + (heapBytes / 128), heapBytes / 32);

    private void Apply()
    {
        bool freezes = _isExhausted || (_isShort && IsLargeWith(_schemaBytes));
        if (freezes == (SchemaLimit != long.MaxValue))
            return;
        Volatile.Write(ref _schemaLimit, freezes ? FrozenAt(_schemaBytes) : long.MaxValue);
        total.Restrict(freezes ? FrozenAt(total.Used) : long.MaxValue);
    }
}
