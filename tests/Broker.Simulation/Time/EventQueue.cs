namespace Broker.Simulation.Time;

/// <summary>
/// All that will happen, in the order of simulated time; what is due at the same time, in the order in which it was
/// queued. The clock moves only from event to event. One thread, one source of chance.
/// </summary>
public sealed class EventQueue
{
    public const long TicksPerMillisecond = TimeSpan.TicksPerMillisecond;

    // The heap holds only indexes into the events. Moving references in it would cost a write barrier at every level.
    private readonly PriorityQueue<int, Due> _order = new();
    private readonly List<Event> _events = [];
    private readonly Stack<int> _freeSlots = new();
    private readonly int _thread = Environment.CurrentManagedThreadId;
    private Life? _diskRoundOf;
    private long _diskIsDoneAt = long.MaxValue;
    private long _sequence;

    public EventQueue(Random random, Trace trace)
    {
        Random = random;
        Trace = trace;
        World = new Life("world", this);
    }

    private readonly record struct Event(Life Life, string What, Action Run);

    private readonly record struct Due(long At, long Sequence) : IComparable<Due>
    {
        public int CompareTo(Due other) => At != other.At ? At.CompareTo(other.At) : Sequence.CompareTo(other.Sequence);
    }

    public Random Random { get; }

    public Trace Trace { get; }

    /// <summary>What is nobody's process: the network, the faults, the clients.</summary>
    public Life World { get; }

    /// <summary>In ticks of 100 ns.</summary>
    public long Now { get; private set; }

    public long Executed { get; private set; }

    /// <summary>Counts the timers that are created after it is set.</summary>
    public TimerCensus? Census { get; set; }

    /// <summary>Nothing will happen any more.</summary>
    public bool IsOver { get; set; }

    /// <summary>Asked from another thread than the one that everything runs on.</summary>
    public bool IsElsewhere => Environment.CurrentManagedThreadId != _thread;

    /// <summary>Called after every event, with the process that it belonged to.</summary>
    public Action<Life>? Happened { get; set; }

    /// <summary>Ticks from an interval, both ends included.</summary>
    public long Draw(long from, long to) => Random.NextInt64(from, to + 1);

    public bool Chance(double probability) => Random.NextDouble() < probability;

    public void After(long ticks, Life life, string what, Action run)
    {
        if (IsElsewhere)
            throw new InvalidOperationException($"{life.Name}: '{what}' was queued by another thread");

        if (!_freeSlots.TryPop(out int slot))
        {
            slot = _events.Count;
            _events.Add(default);
        }

        _events[slot] = new Event(life, what, run);
        _order.Enqueue(slot, new Due(Now + ticks, _sequence++));
    }

    /// <summary>Runs what is due until then, or until the condition holds. False: it never held.</summary>
    public bool RunUntil(long until, Func<bool> isDone)
    {
        while (!isDone())
        {
            if (!_order.TryPeek(out _, out Due next) || next.At > until)
            {
                Now = Math.Max(Now, until);
                return false;
            }

            Step();
        }

        return true;
    }

    public void RunFor(long ticks)
    {
        long until = Now + ticks;
        RunUntil(until, () => false);
    }

    /// <summary>
    /// Everybody else goes on while a disk round of this process waits for its disk. Elsewhere: nothing happens
    /// meanwhile.
    /// </summary>
    /// <remarks>
    /// Rounds of others that begin meanwhile have to end before this one goes on. So their disks are in no hurry only
    /// until this wait is over, and take no time from then on: else one broker would wait for another's whole round.
    /// </remarks>
    public void WaitForDisk(Life life, long ticks)
    {
        if (_diskRoundOf != life)
            return;

        long before = _diskIsDoneAt;
        _diskIsDoneAt = Math.Min(before, Now + ticks);
        try
        {
            RunUntil(_diskIsDoneAt, () => false);
        }
        finally
        {
            _diskIsDoneAt = before;
        }
    }

    /// <summary>A round of a disk loop, in which the disk may make the process wait.</summary>
    public void AsDiskRound(Life life, Action round)
    {
        Life? before = _diskRoundOf;
        _diskRoundOf = life;
        try
        {
            round();
        }
        finally
        {
            _diskRoundOf = before;
        }
    }

    private void Step()
    {
        _order.TryDequeue(out int slot, out Due due);
        Event next = _events[slot];
        _events[slot] = default;
        _freeSlots.Push(slot);
        Now = Math.Max(Now, due.At);
        if (!next.Life.IsAlive)
            return;

        if (next.Life.PausedUntil > Now)
        {
            After(next.Life.PausedUntil - Now, next.Life, next.What, next.Run);
            return;
        }

        Executed++;
        Trace.Mix(Now);
        Trace.Mix(next.Life.Name);
        Trace.Mix(next.What);
        Run(next);
    }

    private void Run(in Event next)
    {
        SynchronizationContext? context = SynchronizationContext.Current;
        Life? disk = _diskRoundOf;
        SynchronizationContext.SetSynchronizationContext(next.Life.Context);
        _diskRoundOf = null;
        try
        {
            next.Run();
        }
        catch (Exception) when (!next.Life.IsAlive)
        {
            // Its own death interrupted it.
        }
        finally
        {
            _diskRoundOf = disk;
            SynchronizationContext.SetSynchronizationContext(context);
        }

        Happened?.Invoke(next.Life);
    }
}
