namespace Broker.Server.Services.Listings;

/// <summary>
/// One response's reservation in a <see cref="ListingMemory"/>. It has one owner at a time, which disposes it when the
/// response is sent or dropped.
/// </summary>
/// <param name="token">Ends a wait for memory.</param>
internal sealed class Listing(ListingMemory memory, CancellationToken token) : IDisposable
{
    /// <summary>An estimate for the tasks and bookkeeping of a request that waits.</summary>
    public const int WaitingBytes = 4 << 10;

    private long _added;
    private long _expected;
    private bool _usesMemory;

    /// <summary>The memory that the request holds while it waits.</summary>
    public long RequestBytes { get; init; } = WaitingBytes;

    /// <summary>
    /// Completes when no earlier response can delay this one. Otherwise this one could hold the memory that the earlier
    /// one waits for.
    /// </summary>
    public Func<Task>? UntilNext { get; init; }

    /// <summary>This and the following properties are set by the <see cref="ListingMemory"/>, under its lock.</summary>
    internal long Reserved { get; set; }

    internal bool IsModest { get; set; }

    internal bool IsFinished { get; set; }

    /// <summary>Reserves memory for a part of the response. Call it before the part is built.</summary>
    /// <param name="bytes">The part's size, as objects and encoded.</param>
    /// <param name="expected">An upper estimate for further parts, which delays a listing but never refuses it.</param>
    /// <exception cref="ListingRefusedException">The response is too large, or the broker is overloaded.</exception>
    public ValueTask AddAsync(long bytes, long expected = 0)
    {
        (_added, _expected) = (_added + bytes, Math.Max(_expected, expected));
        if (_added > memory.MaxBytes)
        {
            throw new ListingRefusedException(
                $"The response needs more than {memory.MaxBytes} bytes of memory. Name fewer resources in one request, "
                + "or give the broker more memory.");
        }

        long total = _added + _expected;
        if (total <= Math.Max(Reserved, ListingMemory.SmallBytes))
            return ValueTask.CompletedTask;
        Task turn = !_usesMemory && UntilNext is not null ? UntilNext() : Task.CompletedTask;
        _usesMemory = true;
        return memory.ReserveAsync(this, total, turn, token);
    }

    /// <summary>Replaces the estimates with the memory that the encoded response holds.</summary>
    public void Finish(long bytes)
    {
        _usesMemory = true;
        memory.Finish(this, bytes);
    }

    public void Dispose()
    {
        if (_usesMemory)
            memory.Finish(this, 0);
    }
}

/// <summary>A listing got no memory. The message names the cause and the remedy.</summary>
internal sealed class ListingRefusedException(string message) : Exception(message);
