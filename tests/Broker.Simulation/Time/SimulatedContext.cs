namespace Broker.Simulation.Time;

/// <summary>Brings every continuation of a process's awaits into the one queue.</summary>
internal sealed class SimulatedContext(EventQueue queue, Life life) : SynchronizationContext
{
    private const int LongestDelay = 200;

    public override void Post(SendOrPostCallback d, object? state)
    {
        // The finalizer of a timer wakes whoever waits for it; here that is a process that is no more.
        if (queue.IsElsewhere && (queue.IsOver || !life.IsAlive))
            return;

        // The stack trace of the exception ends at the continuation, which hides what completed its task.
        if (queue.IsElsewhere)
        {
            throw new InvalidOperationException(
                $"{life.Name}: another thread continues {(state as Delegate)?.Target}\n{Environment.StackTrace}");
        }

        queue.After(queue.Draw(1, LongestDelay), life, "continues", () => d(state));
    }

    public override void Send(SendOrPostCallback d, object? state) => d(state);

    public override SynchronizationContext CreateCopy() => this;
}
