using System.Diagnostics;

namespace Broker.Simulation.Time;

/// <summary>Counts the timers that fire, by the type that created them. Creating one then walks the stack.</summary>
public sealed class TimerCensus
{
    /// <summary>These types create timers for their callers.</summary>
    private static readonly string[] Helpers = ["Waiting", "Pulse", "Tickers", "SteppedLoop", "RunQueueContext"];

    public SortedDictionary<string, int> Fired { get; } = [];

    /// <summary>Timers that the simulator creates for itself are not counted.</summary>
    public TimerCallback Count(TimerCallback callback) => FindOwner() is not { } owner ? callback : state =>
    {
        Fired[owner] = Fired.GetValueOrDefault(owner) + 1;
        callback(state);
    };

    private static string? FindOwner()
    {
        foreach (StackFrame frame in new StackTrace().GetFrames())
        {
            Type? type = frame.GetMethod()?.DeclaringType;
            while (type?.DeclaringType is { } outer)
                type = outer;
            if (type?.Namespace is not { } name || !name.StartsWith("Broker.", StringComparison.Ordinal)
                || name == typeof(TimerCensus).Namespace || Helpers.Contains(type.Name)
                || frame.GetMethod()!.Name == nameof(TimeProvider.CreateTimer))
            {
                continue;
            }

            return type.Assembly == typeof(TimerCensus).Assembly ? null : type.Name;
        }

        return null;
    }
}
