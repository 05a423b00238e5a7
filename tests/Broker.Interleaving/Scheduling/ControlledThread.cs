using Broker.Interleaving.Rewriting;

namespace Broker.Interleaving.Scheduling;

/// <summary>A thread, continuation or timer callback of a scenario. It gets a real thread on its first turn.</summary>
internal sealed class ControlledThread(Scheduler scheduler, int id, string kind, Action work)
{
    [field: ThreadStatic]
    public static ControlledThread? Current { get; set; }

    public Scheduler Scheduler => scheduler;

    public int Id => id;

    public Action Work => work;

    public Worker? Worker { get; set; }

    public double Priority { get; set; }

    public bool IsFinished { get; set; }

    /// <summary>Whether it may still be waiting when the scenario ends.</summary>
    public bool IsBackground { get; set; }

    public bool WaitsForIdle { get; set; }

    /// <summary>While positive, the thread is not preempted, because the runtime may hold a lock for it.</summary>
    public int AtomicDepth { get; set; }

    public Site? Site { get; set; }

    public (string What, Func<bool> IsOver)? Wait { get; set; }

    /// <summary>The collection that the thread is about to use, which is not thread-safe.</summary>
    public (object? Collection, bool IsWrite) Access { get; set; }

    public List<object> Locks { get; } = [];

    /// <summary>The monitor on which it waits for a pulse.</summary>
    public object? AwaitedMonitor { get; set; }

    /// <summary>The planted race, if it is in the method that the thread is running.</summary>
    public PlantedRace? Planted => scheduler.Planted is { } race && race.Method == Site?.Method ? race : null;

    public override string ToString() => $"{kind} {id}";
}
