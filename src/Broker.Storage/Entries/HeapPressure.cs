namespace Broker.Storage;

/// <summary>
/// How close the heap is to its limit. Budgets add up to more than the heap, so those for caches and traffic halve with
/// each level. The level rises at once, and falls one step at a time. Thread-safe.
/// </summary>
internal sealed class HeapPressure
{
    /// <summary>The most by which a budget is divided.</summary>
    public const int MaxDivisor = 1 << MaxLevel;

    private const int MaxLevel = 3;

    /// <summary>Level 1 starts at 10/16 of the limit, and each further one a sixteenth higher.</summary>
    private const int SixteenthsWithoutPressure = 9;

    /// <summary>Even the smallest budgets hold a message each. A small heap's levels start earlier for that.</summary>
    private const long TrafficBytes = 60 << 20;

    private const int SmallBytes = 16 << 10;

    private static readonly TimeSpan SettleTime = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan MaxDelay = TimeSpan.FromMilliseconds(200);

    private readonly Lock _gate = new();

    /// <summary>By protocol, since the last sample.</summary>
    private readonly long[] _admitted = new long[(int)ClientProtocol.Http + 1];

    /// <summary>By protocol, the time of the first refusal since its last admission.</summary>
    private readonly TimeSpan?[] _refusedAt = new TimeSpan?[(int)ClientProtocol.Http + 1];

    private long _limit;
    private int _level;
    private bool _isShort;
    private bool _isExhausted;
    private TimeSpan _lowerFor;
    private long _headroom;
    private long _live;
    private TimeSpan _now;

    /// <summary>Stays at level 0 unless the process samples its heap, as <c>broker serve</c> does.</summary>
    public static HeapPressure OfProcess { get; } = new();

    /// <summary>The bytes that the heap can grow to; 0 before the first sample.</summary>
    public long Limit => Volatile.Read(ref _limit);

    /// <summary>From 0 to 3.</summary>
    public int Level => Volatile.Read(ref _level);

    /// <summary>Whether a collection has confirmed the pressure, so that its cause is not garbage.</summary>
    public bool IsShort => Volatile.Read(ref _isShort);

    /// <summary>Whether the live heap is beyond the last level, so that nothing lasting may grow.</summary>
    public bool IsExhausted => Volatile.Read(ref _isExhausted);

    private long Shift => Math.Clamp(TrafficBytes - (Limit / 16 * 3), 0, Limit / 16 * 5);

    /// <summary>The rest is for admitted messages, replication and the collector's fragmentation.</summary>
    private long Ceiling => (Limit / 8 * 7) - (Shift / 3);

    /// <summary>The part of a budget that may be used now.</summary>
    public long Scale(long bytes, int maxDivisor = MaxDivisor) =>
        Level is > 0 and int level ? bytes / Math.Min(1 << level, maxDivisor) : bytes;

    /// <summary>
    /// The size of a stored object that is built in memory now. Small objects cost requests and metadata for as long
    /// as they exist, so only a heap in which a single one matters reduces them.
    /// </summary>
    public int ScaleObject(int bytes) => Level == 0 ? bytes : (int)Math.Clamp(Scale(Limit / 16), bytes / 4, bytes);

    /// <summary>The level for a heap of this size, or 4 if it would become exhausted.</summary>
    public int LevelOf(long bytes) => Limit / 16 is > 0 and long step
        ? (int)Math.Clamp(((bytes + Shift) / step) - SixteenthsWithoutPressure, 0, MaxLevel + 1)
        : 0;

    /// <summary>
    /// Whether a client's message may enter now. At the last level, the large ones of each protocol get an equal part
    /// of what was left below the ceiling at the last sample. Garbage of other work can keep the heap above that for
    /// good, so after a delay one also passes if it fits beside the live heap. Nothing needs to be released.
    /// </summary>
    /// <param name="bytes">Its size, including its copies and decoded form.</param>
    public bool TryAdmit(ClientProtocol protocol, long bytes)
    {
        if (bytes <= SmallBytes || Level < MaxLevel)
            return true;
        lock (_gate)
        {
            ref TimeSpan? refusedAt = ref _refusedAt[(int)protocol];
            bool isOverdue = _now - refusedAt >= MaxDelay && _live + _admitted.Sum() + bytes <= Limit / 8 * 7;
            if (!isOverdue && _admitted[(int)protocol] >= _headroom / _admitted.Length)
            {
                refusedAt ??= _now;
                return false;
            }

            refusedAt = null;
            _admitted[(int)protocol] += bytes;
            return true;
        }
    }

    /// <summary>Takes a measurement of the live heap between samples, which can only raise the level.</summary>
    public void Raise(long bytes)
    {
        lock (_gate)
        {
            _headroom = Math.Min(_headroom, Ceiling - bytes);
            _live = bytes;
            int level = Math.Min(LevelOf(bytes), MaxLevel);
            if (level < Level)
                return;
            _lowerFor = TimeSpan.Zero;
            Volatile.Write(ref _level, level);
        }
    }

    /// <summary>Takes a periodic measurement.</summary>
    /// <param name="limit">The new <see cref="Limit"/>.</param>
    /// <param name="used">The heap now, including garbage.</param>
    /// <param name="live">The heap after the last full collection.</param>
    /// <param name="elapsed">The time since the previous sample.</param>
    public void Sample(long limit, long used, long live, TimeSpan elapsed)
    {
        lock (_gate)
        {
            Volatile.Write(ref _limit, limit);
            live = Math.Min(live, used);
            _headroom = Ceiling - used;
            Array.Clear(_admitted);
            _lowerFor += elapsed;

            // A burst can fill a large heap before a background collection has measured it.
            Raise(Math.Max(live, used - (limit / 8)));
            _now += elapsed;
            if (_lowerFor >= SettleTime)
            {
                _lowerFor = TimeSpan.Zero;
                Volatile.Write(ref _level, Level - 1);
            }

            Volatile.Write(ref _isShort, Level > 0 && (IsShort || LevelOf(live) > 0));

            // The margin keeps a heap at the threshold from admitting a little more each time that it crosses it.
            Volatile.Write(ref _isExhausted, LevelOf(live + (IsExhausted ? limit / 32 : 0)) > MaxLevel);
        }
    }
}
