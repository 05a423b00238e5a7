namespace Broker.Server.Budgets;

/// <summary>
/// The joint limit of client state and the schema registry. Either may use its whole budget, but both together would
/// leave too little of the heap to serve clients, or to load them after a restart. Thread-safe.
/// </summary>
internal sealed class StoredState(long heapBytes, StateBudget total)
{
    /// <summary>The heap of a broker without topics.</summary>
    private const long FixedBytes = 16 << 20;

    private readonly Lock _gate = new();
    private long _schemaBytes;

    /// <summary>What both held when the heap became exhausted; null while it is not.</summary>
    private long? _frozenBytes;

    /// <summary>What client state leaves to the schema registry.</summary>
    public long SchemaLimit
    {
        get
        {
            lock (_gate)
            {
                long shared = Limit - Math.Min(total.Used, heapBytes / 2);
                return Math.Min(shared, RestOf(_frozenBytes, total.Used));
            }
        }
    }

    private long Limit => Math.Max((heapBytes / 3 * 2) - FixedBytes, heapBytes / 16 * 9);

    public void SetSchemaBytes(long bytes)
    {
        lock (_gate)
        {
            _schemaBytes = bytes;
            Apply();
        }
    }

    /// <summary>An exhausted heap makes both budgets full at their current size, unless they are small.</summary>
    public void SetExhausted(bool isExhausted)
    {
        lock (_gate)
        {
            _frozenBytes = isExhausted ? _frozenBytes ?? Math.Max(total.Used + _schemaBytes, heapBytes / 4) : null;
            Apply();
        }
    }

    private void Apply() => total.Restrict(RestOf(Limit, _schemaBytes), RestOf(_frozenBytes, _schemaBytes));

    // The minimum keeps a reserve for small owners, which is a fraction of the limit.
    private long RestOf(long? limit, long used) => Math.Max((limit - used) ?? long.MaxValue, heapBytes / 16);
}
