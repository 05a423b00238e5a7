using System.Collections.Concurrent;
using Broker.Server.Network;

namespace Broker.Server.Handlers.Fetching;

/// <summary>
/// The implicit sessions of a broker's connections. They use the part of the sessions' budget that the clients' own
/// sessions leave free, and yield it when those grow. Any thread; a session that does not grow takes no lock here.
/// </summary>
internal sealed class ImplicitSessionCache
{
    /// <summary>Fewer partitions cost little to read, compared with the rest of a request.</summary>
    private const int MinPartitions = 8;

    /// <summary>The budget's unit is one partition of a client's own session, or this many characters.</summary>
    private const int NameLengthPerUnit = 128;

    private readonly Lock _gate = new();
    private readonly ConcurrentDictionary<ClientSession, Entry> _byConnection = [];

    // In the order of creation.
    private readonly LinkedList<Entry> _entries = [];
    private long _capacity = long.MaxValue;
    private long _used;

    /// <summary>After lowering it, call <see cref="Trim"/>.</summary>
    public long Capacity
    {
        get => Volatile.Read(ref _capacity);
        set => Volatile.Write(ref _capacity, value);
    }

    public long Used => Volatile.Read(ref _used);

    /// <summary>
    /// Begins a fetch in the connection's session, which the caller must end. Returns null if the fetch has to do
    /// without one.
    /// </summary>
    public ImplicitSession? TryBegin(ClientSession connection, ListedPartitions request, short version)
    {
        (long units, bool isWorthwhile) = (UnitsOf(request), request.All.Length >= MinPartitions);
        Entry? entry = _byConnection.TryGetValue(connection, out Entry? known) ? known
            : isWorthwhile ? TryAdd(connection, units)
            : null;
        if (entry is null || !entry.Session.TryBegin())
            return null;

        // A session's collections keep their capacity, so one that has shrunk a lot is replaced.
        if (isWorthwhile && units >= entry.Units / 4 && TryCharge(entry, units)
            && entry.Session.TryTake(request, version))
        {
            return entry.Session;
        }

        Close(entry);
        return null;
    }

    /// <summary>Closes the newest sessions until the rest fit.</summary>
    public void Trim()
    {
        while (Used > Capacity && Newest() is { } entry)
            Close(entry);
    }

    // A partition counts twice because of its stored result, and may hold its own copy of the topic's name.
    private static long UnitsOf(ListedPartitions request)
    {
        long units = 0;
        foreach (ref readonly ListedPartition each in request.All)
            units += 2 + (each.Key.Name.Length / NameLengthPerUnit);
        return units;
    }

    private Entry? TryAdd(ClientSession connection, long units)
    {
        if (Used + units > Capacity)
            return null;

        var entry = new Entry(connection);
        lock (_gate)
        {
            if (!_byConnection.TryAdd(connection, entry))
                return null;
            _entries.AddLast(entry.Node);

            // If the connection is closed already, the callback runs here and enters the lock again.
            entry.OnDisconnect = connection.Closed.UnsafeRegister(_ => Close(entry), null);
            return entry;
        }
    }

    private bool TryCharge(Entry entry, long units)
    {
        if (units <= entry.Units)
            return true;

        lock (_gate)
        {
            if (entry.Node.List is null || _used + units - entry.Units > Capacity)
                return false;
            Volatile.Write(ref _used, _used + units - entry.Units);
            entry.Units = units;
            return true;
        }
    }

    private Entry? Newest()
    {
        lock (_gate)
            return _entries.Last?.Value;
    }

    private void Close(Entry entry)
    {
        lock (_gate)
        {
            if (entry.Node.List is null)
                return;
            _entries.Remove(entry.Node);
            _byConnection.TryRemove(entry.Connection, out _);
            Volatile.Write(ref _used, _used - entry.Units);
        }

        entry.OnDisconnect.Unregister();
        entry.Session.Close();
    }

    private sealed class Entry
    {
        public Entry(ClientSession connection) => (Connection, Node) = (connection, new(this));

        public ClientSession Connection { get; }

        public ImplicitSession Session { get; } = new();

        /// <summary>In no list once the session is closed.</summary>
        public LinkedListNode<Entry> Node { get; }

        /// <summary>What the session is charged: the size of its largest request.</summary>
        public long Units { get; set; }

        public CancellationTokenRegistration OnDisconnect { get; set; }
    }
}
