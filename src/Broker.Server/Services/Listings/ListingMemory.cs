using Broker.Replication;
using Broker.Storage;

namespace Broker.Server.Services.Listings;

/// <summary>
/// The memory for listings: responses that can be far larger than their requests. A <see cref="Listing"/> reserves its
/// memory before it is built, waits if there is none, and keeps it until it is sent. Thread-safe.
/// <para>One listing at a time may overdraw the budget, once the finished ones have been sent. So a listing that is
/// larger than the budget succeeds, and listings that hold a part of their memory cannot deadlock. Modest listings have
/// a further half of the budget to themselves, so that large ones cannot starve them.</para>
/// <para>A listing must not wait for another listing of the same budget, on any broker. HTTP routes call admin
/// operations, and both send Kafka requests, so each of the three has a budget of its own.</para>
/// </summary>
internal sealed class ListingMemory(long capacity, TimeProvider time)
{
    /// <summary>A response up to this size reserves nothing, and never waits.</summary>
    public const int SmallBytes = 16 << 10;

    /// <summary>The most by which memory pressure divides the capacity.</summary>
    public const int MaxDivisor = 4;

    /// <summary>Clients have given up by then.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    private const string Remedy = "Retry later, list less often, or give the broker more memory.";

    private readonly Lock _gate = new();
    private readonly List<Waiter> _waiters = [];
    private Listing? _overdrawn;
    private long _modest;
    private long _large;

    /// <summary>The part of <see cref="_large"/> that only waits to be sent.</summary>
    private long _finished;

    /// <summary>The size of the requests that wait.</summary>
    private long _waiting;

    public long Capacity => capacity;

    public TimeProvider Time => time;

    /// <summary>The most that one listing may add up to. Only a request that repeats names comes near it.</summary>
    public long MaxBytes => 4 * capacity;

    public long Used
    {
        get
        {
            lock (_gate)
                return _modest + _large + (_overdrawn?.Reserved ?? 0);
        }
    }

    public bool HasWaiters
    {
        get
        {
            lock (_gate)
                return _waiters.Count > 0;
        }
    }

    /// <summary>Whether listings wait because clients have not read the finished ones.</summary>
    public bool WaitsForReaders
    {
        get
        {
            lock (_gate)
                return _waiters.Count > 0 && _finished >= Limit;
        }
    }

    private long Limit => HeapPressure.OfProcess.Scale(capacity, MaxDivisor);

    /// <summary>Raises a listing's reservation to this size.</summary>
    /// <param name="turn">Must complete first.</param>
    /// <exception cref="ListingRefusedException">Too many requests wait, or the wait timed out.</exception>
    internal ValueTask ReserveAsync(Listing listing, long bytes, Task turn, CancellationToken token)
    {
        lock (_gate)
        {
            if (turn.IsCompleted && TryReserve(listing, bytes, isFirst: _waiters.Count == 0))
                return ValueTask.CompletedTask;
            if (_waiting > 0 && _waiting + listing.RequestBytes > (IsModest(bytes) ? 2 * capacity : capacity))
                throw new ListingRefusedException($"Too many requests wait for the memory for listings. {Remedy}");
            _waiting += listing.RequestBytes;
        }

        return WaitAsync(new Waiter(listing, bytes), turn, token);
    }

    /// <summary>Replaces a listing's reservation with the size of its response, which is 0 once that is sent.</summary>
    internal void Finish(Listing listing, long bytes)
    {
        lock (_gate)
        {
            Count(listing, -1);
            if (_overdrawn == listing)
                _overdrawn = null;
            (listing.Reserved, listing.IsModest, listing.IsFinished) = (bytes, FitsAsModest(bytes), true);
            Count(listing, 1);
            Serve();
        }
    }

    private async ValueTask WaitAsync(Waiter waiter, Task turn, CancellationToken token)
    {
        try
        {
            await turn;
            lock (_gate)
            {
                _waiters.Add(waiter);
                Serve();
            }

            if (!await waiter.Granted.Task.WithinAsync(Timeout, time, token))
            {
                throw new ListingRefusedException(
                    $"Other requests have used the memory for listings for {Timeout.TotalSeconds} seconds. {Remedy}");
            }
        }
        finally
        {
            lock (_gate)
            {
                _waiting -= waiter.Listing.RequestBytes;
                if (_waiters.Remove(waiter))
                    Serve();
            }
        }
    }

    // A listing that fits may pass earlier ones. Those do not starve, because only the first may overdraw.
    private void Serve()
    {
        int kept = 0;
        for (int i = 0; i < _waiters.Count; i++)
        {
            Waiter waiter = _waiters[i];

            // A request can fail while its listing waits, and must then reserve nothing.
            if (waiter.Listing.IsFinished || TryReserve(waiter.Listing, waiter.Bytes, isFirst: kept == 0))
                waiter.Granted.SetResult();
            else
                _waiters[kept++] = waiter;
        }

        _waiters.RemoveRange(kept, _waiters.Count - kept);
    }

    private bool TryReserve(Listing listing, long bytes, bool isFirst)
    {
        Count(listing, -1);
        bool isModest = FitsAsModest(bytes);
        bool fits = isModest || _large + bytes <= Limit;
        if (!fits && isFirst && _finished < Limit)
            _overdrawn ??= listing;
        bool isGranted = fits || _overdrawn == listing;
        if (isGranted)
            (listing.Reserved, listing.IsModest) = (bytes, isModest);
        Count(listing, 1);
        return isGranted;
    }

    private bool IsModest(long bytes) => bytes <= capacity / 16;

    private bool FitsAsModest(long bytes) => IsModest(bytes) && _modest + bytes <= capacity / 2;

    // The overdrawn listing is left out, so that it delays only its like while it waits for another broker.
    private void Count(Listing listing, int sign)
    {
        long bytes = _overdrawn == listing ? 0 : sign * listing.Reserved;
        if (listing.IsModest)
            _modest += bytes;
        else
            (_large, _finished) = (_large + bytes, _finished + (listing.IsFinished ? bytes : 0));
    }

    private sealed class Waiter(Listing listing, long bytes)
    {
        public Listing Listing => listing;

        public long Bytes => bytes;

        public TaskCompletionSource Granted { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
