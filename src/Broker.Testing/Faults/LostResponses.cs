using System.Collections.Immutable;

namespace Broker.Testing.Faults;

/// <summary>The produce responses that a cluster is to lose: one for each trap. Thread-safe.</summary>
internal sealed class LostResponses
{
    private ImmutableList<Trap> _traps = [];

    public bool IsArmed => !Volatile.Read(ref _traps).IsEmpty;

    /// <param name="topic">Null matches every topic.</param>
    public Trap Arm(string? topic)
    {
        var trap = new Trap(this, topic);
        ImmutableInterlocked.Update(ref _traps, traps => traps.Add(trap));
        return trap;
    }

    /// <summary>Whether the response to a write that was stored in these topics is to be lost.</summary>
    public bool TryLose(List<string> topics) => topics.Count > 0 && Volatile.Read(ref _traps).Exists(
        trap => (trap.Topic is null || topics.Contains(trap.Topic)) && trap.TryFire());

    public void Clear() => Volatile.Read(ref _traps).ForEach(trap => trap.Dispose());

    internal sealed class Trap(LostResponses owner, string? topic) : IDisposable
    {
        private readonly TaskCompletionSource _fired = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public string? Topic => topic;

        /// <summary>Cancelled if the trap is disposed first.</summary>
        public Task Fired => _fired.Task;

        public bool TryFire() => Remove() && _fired.TrySetResult();

        public void Dispose()
        {
            if (Remove())
                _fired.SetCanceled();
        }

        private bool Remove() => ImmutableInterlocked.Update(ref owner._traps, traps => traps.Remove(this));
    }
}
