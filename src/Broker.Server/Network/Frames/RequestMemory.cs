using Broker.Server.Timing;
using Broker.Storage;

namespace Broker.Server.Network.Frames;

/// <summary>
/// The memory budget for the requests of all clients, from before a frame is received until it is released. When it is
/// used up, connections stop reading, and TCP slows the clients down. While no connection waits, requests take no lock.
/// <para>For fairness, a quarter is reserved for connections that hold no memory, and they are served first, so that
/// connections with requests in flight cannot starve them. While any connection waits, one that has reserved memory for
/// a frame and sends it too slowly is closed.</para>
/// <para>That takes a second or two for each large request that stalls. Ordinary requests therefore overtake a waiting
/// large one, in a further sixteenth of the budget. The large one does not need that part, and so cannot starve.</para>
/// </summary>
internal sealed class RequestMemory : Deadline
{
    /// <summary>The bytes that an incomplete frame must gain between two checks while connections wait.</summary>
    private const int LeastReceived = 16 * 1024;

    /// <summary>Memory pressure spares requests of this size, such as heartbeats, commits and deletions.</summary>
    private const int SmallBytes = 4 * 1024;

    /// <summary>A request with its decoded form and its response takes about this multiple of its size.</summary>
    private const int Copies = 4;

    private static readonly TimeSpan Look = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(50);

    private readonly Lock _gate = new();
    private readonly long _capacity;
    private readonly Deadlines _deadlines;
    private readonly Queue<RequestAccount> _newcomers = new();
    private readonly Queue<RequestAccount> _holders = new();
    private readonly List<RequestAccount> _accounts = [];
    private long _used;

    /// <summary>The bytes of the requests that have overtaken, which <see cref="_used"/> does not include.</summary>
    private long _overtaking;
    private bool _isWatching;
    private bool _isRetrying;

    /// <summary>Set before a waiter's last check of the free memory, and read after every release.</summary>
    private bool _hasWaiters;

    public RequestMemory(long capacity, Deadlines deadlines)
    {
        _capacity = capacity;
        _deadlines = deadlines;
    }

    public HeapPressure Pressure { get; init; } = HeapPressure.OfProcess;

    /// <summary>Bytes in use; for metrics.</summary>
    public long Used => Volatile.Read(ref _used) + Volatile.Read(ref _overtaking);

    /// <summary>A request above this size is large. One connection may overtake with so many bytes.</summary>
    private long OrdinaryBytes => _capacity / 64;

    private long OvertakingBytes => Pressure.Scale(_capacity / 16);

    private bool IsLargeFirst => (_newcomers.TryPeek(out RequestAccount? first) || _holders.TryPeek(out first))
        && first.Wanted > OrdinaryBytes;

    internal bool TryTake(RequestAccount account, int bytes)
    {
        if (account.Place >= 0 && !Volatile.Read(ref _hasWaiters) && TryReserve(account, bytes))
            return true;

        lock (_gate)
        {
            if (account.IsClosed)
            {
                Interlocked.Add(ref _used, bytes);
                account.Hold(bytes);
                return true;
            }

            if (account.Place < 0)
            {
                account.Place = _accounts.Count;
                _accounts.Add(account);
            }

            Interlocked.Exchange(ref _hasWaiters, true);
            Queue<RequestAccount> queue = account.Held == 0 ? _newcomers : _holders;
            bool mayPass = bytes <= SmallBytes && Pressure.Level > 0;
            if ((mayPass || (_newcomers.Count == 0 && queue.Count == 0)) && TryReserve(account, bytes))
            {
                Volatile.Write(ref _hasWaiters, _newcomers.Count + _holders.Count > 0);
                return true;
            }

            if (IsLargeFirst && TryOvertake(account, bytes))
                return true;

            account.Wanted = bytes;
            queue.Enqueue(account);
            Watch();
            return false;
        }
    }

    internal void Give(RequestAccount account, int bytes)
    {
        account.Hold(-bytes);
        if (account.Overtaking > 0)
        {
            lock (_gate)
            {
                // The ordinary part goes first, or overlapping requests would keep it from the large one for ever.
                int returned = (int)Math.Clamp(account.Overtaking - account.Held, 0, bytes);
                (account.Overtaking, bytes) = (account.Overtaking - returned, bytes - returned);
                Interlocked.Add(ref _overtaking, -returned);
            }
        }

        Interlocked.Add(ref _used, -bytes);
        if (!Volatile.Read(ref _hasWaiters))
            return;

        lock (_gate)
            Serve();
    }

    internal void Close(RequestAccount account)
    {
        lock (_gate)
        {
            account.IsClosed = true;
            Unlist(account);
            if (account.Wanted > 0)
            {
                account.EndWait(isGranted: false);
                Serve();
            }
        }
    }

    /// <summary>Evicts stalled connections that hold memory. Runs once a second while any connection waits.</summary>
    protected internal override void Expired()
    {
        List<RequestAccount> stalled;
        lock (_gate)
        {
            _isWatching = false;
            Serve();
            if (_newcomers.Count + _holders.Count == 0)
                return;

            stalled = _accounts.FindAll(
                account => account.IsReceiving && account.Received - account.ReceivedAtLastLook < LeastReceived);
            Watch();
        }

        foreach (RequestAccount account in stalled)
            account.Evict();
    }

    // A collection frees memory, and pressure ends, without a release.
    private void RetryUnderPressure()
    {
        if (_isRetrying || Pressure.Level == 0 || _newcomers.Count + _holders.Count == 0)
            return;
        _isRetrying = true;
        _deadlines.Add(new Retry(this), _deadlines.After(RetryInterval));
    }

    private void Watch()
    {
        RetryUnderPressure();
        if (_isWatching)
            return;

        _isWatching = true;
        foreach (RequestAccount account in _accounts)
        {
            if (account.IsReceiving)
                account.ReceivedAtLastLook = account.Received;
        }

        _deadlines.Add(this, _deadlines.After(Look));
    }

    private bool TryReserve(RequestAccount account, int bytes)
    {
        bool isNewcomer = account.Held == 0;
        long limit = isNewcomer ? _capacity : _capacity / 4 * 3;

        // A request may exceed the reduced limit, so that small ones cannot starve it.
        if (bytes > SmallBytes)
            limit = Math.Min(limit - bytes, Pressure.Scale(limit)) + bytes;
        long used;
        do
        {
            // A request larger than the whole budget is admitted alone.
            used = Volatile.Read(ref _used);
            if (used + bytes > limit && !(used == 0 && isNewcomer))
                return false;
            if (!Pressure.TryAdmit(ClientProtocol.Kafka, (long)Copies * bytes))
                return false;
        }
        while (Interlocked.CompareExchange(ref _used, used + bytes, used) != used);

        BeginFrame(account, bytes);
        return true;
    }

    private bool TryOvertake(RequestAccount account, int bytes)
    {
        if (account.Overtaking + bytes > OrdinaryBytes
            || _overtaking + bytes > OvertakingBytes
            || !Pressure.TryAdmit(ClientProtocol.Kafka, (long)Copies * bytes))
        {
            return false;
        }

        account.Overtaking += bytes;
        Interlocked.Add(ref _overtaking, bytes);
        BeginFrame(account, bytes);
        return true;
    }

    private static void BeginFrame(RequestAccount account, int bytes)
    {
        account.Hold(bytes);

        // The next check may come at once, so the connection passes that one without having sent anything.
        account.ReceivedAtLastLook = account.Received - LeastReceived;
        account.IsReceiving = true;
    }

    private void Serve()
    {
        // A waiting connection whose earlier requests have finished must not starve behind newcomers.
        while (_holders.TryPeek(out RequestAccount? account) && account.Held == 0)
            _newcomers.Enqueue(_holders.Dequeue());

        ServeFrom(_newcomers);
        if (_newcomers.Count == 0)
            ServeFrom(_holders);

        // Many connections may be waiting, so the search runs only if any ordinary request would fit.
        if (IsLargeFirst && _overtaking + OrdinaryBytes <= OvertakingBytes)
        {
            LetOvertake(_newcomers);
            LetOvertake(_holders);
        }

        Volatile.Write(ref _hasWaiters, _newcomers.Count + _holders.Count > 0);
    }

    private void ServeFrom(Queue<RequestAccount> queue)
    {
        while (queue.TryPeek(out RequestAccount? account))
        {
            if (account.Wanted > 0)
            {
                if (!TryReserve(account, account.Wanted))
                    return;

                account.EndWait(isGranted: true);
            }

            queue.Dequeue();
        }
    }

    private void LetOvertake(Queue<RequestAccount> queue)
    {
        for (int left = queue.Count; left > 0; left--)
        {
            RequestAccount account = queue.Dequeue();
            if (account.Wanted > 0 && TryOvertake(account, account.Wanted))
                account.EndWait(isGranted: true);
            else
                queue.Enqueue(account);
        }
    }

    private void Unlist(RequestAccount account)
    {
        if (account.Place < 0)
            return;

        RequestAccount last = _accounts[^1];
        _accounts[account.Place] = last;
        last.Place = account.Place;
        _accounts.RemoveAt(_accounts.Count - 1);
        account.Place = -1;
    }

    private sealed class Retry(RequestMemory memory) : Deadline
    {
        protected internal override void Expired()
        {
            lock (memory._gate)
            {
                memory._isRetrying = false;
                memory.Serve();
                memory.RetryUnderPressure();
            }
        }
    }
}
