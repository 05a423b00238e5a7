using System.Collections.Immutable;
using System.Diagnostics;

namespace Broker.Testing.Faults;

/// <summary>
/// The faults that one broker has now. Faults of a kind may overlap; the longest delay counts. Checking for a fault
/// takes no lock. Every wait ends, without an exception, when its fault does or its token is cancelled. Thread-safe.
/// </summary>
internal sealed class ActiveFaults
{
    private readonly Lock _gate = new();
    private volatile State _state = new([]);

    /// <exception cref="ArgumentOutOfRangeException">The time cannot be the delay or duration of a fault.</exception>
    public static TimeSpan Validate(TimeSpan time, string name) =>
        time >= TimeSpan.FromMilliseconds(1) && time <= TimeSpan.FromDays(1)
            ? time
            : throw new ArgumentOutOfRangeException(name, time, "Use a time from 1 ms to 1 day.");

    public bool HasAny(FaultKinds kinds) => (_state.Kinds & kinds) != 0;

    /// <summary>Begins a fault, which lasts until the result is disposed or the kind is cleared.</summary>
    public IDisposable Add(FaultKinds kind, TimeSpan delay = default)
    {
        var fault = new Fault(this, kind, delay);
        Update(faults => faults.Add(fault));
        return fault;
    }

    public void Clear(FaultKinds kinds) => Update(faults => faults.RemoveAll(fault => kinds.HasFlag(fault.Kind)));

    public async Task WaitWhileAsync(FaultKinds kinds, CancellationToken released)
    {
        while (_state is var state && (state.Kinds & kinds) != 0 && !released.IsCancellationRequested)
            await state.Replaced.Task.WaitAsync(released).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Waits for the delay of a kind of fault.</summary>
    public async Task DelayAsync(FaultKinds kind, CancellationToken released)
    {
        long start = Stopwatch.GetTimestamp();
        while (_state is var state && state.TimeLeft(kind, start) is { } left && !released.IsCancellationRequested)
            await state.Replaced.Task.WaitAsync(left, released).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Blocks for the delay of a kind of fault, or while it lasts if it has none.</summary>
    public void Block(FaultKinds kind, CancellationToken released)
    {
        long start = Stopwatch.GetTimestamp();
        try
        {
            // The thread pool replaces a thread that blocks in Task.Wait.
            while (_state is var state && state.TimeLeft(kind, start) is { } left)
                state.Replaced.Task.Wait(left, released);
        }
        catch (OperationCanceledException)
        {
            // The caller checks its token.
        }
    }

    private void Update(Func<ImmutableArray<Fault>, ImmutableArray<Fault>> change)
    {
        lock (_gate)
        {
            State before = _state;
            _state = new State(change(before.Faults));
            before.Replaced.SetResult();
        }
    }

    private sealed class State(ImmutableArray<Fault> faults)
    {
        public ImmutableArray<Fault> Faults { get; } = faults;

        public FaultKinds Kinds { get; } = faults.Aggregate(default(FaultKinds), (kinds, fault) => kinds | fault.Kind);

        public TaskCompletionSource Replaced { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        /// <summary>Null if a wait that began at <paramref name="start"/> is over.</summary>
        public TimeSpan? TimeLeft(FaultKinds kind, long start)
        {
            if (!Kinds.HasFlag(kind))
                return null;

            TimeSpan delay = Faults.Where(fault => fault.Kind == kind).Max(fault => fault.Delay);
            double left = (delay - Stopwatch.GetElapsedTime(start)).TotalMilliseconds;
            return delay == TimeSpan.Zero ? Timeout.InfiniteTimeSpan
                : left > 0 ? TimeSpan.FromMilliseconds(Math.Ceiling(left))
                : null;
        }
    }

    private sealed class Fault(ActiveFaults owner, FaultKinds kind, TimeSpan delay) : IDisposable
    {
        public FaultKinds Kind => kind;

        public TimeSpan Delay => delay;

        public void Dispose() => owner.Update(faults => faults.Remove(this));
    }
}
