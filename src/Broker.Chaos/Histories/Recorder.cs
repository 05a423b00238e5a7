using Broker.Chaos.Histories.Storage;

namespace Broker.Chaos.Histories;

/// <summary>The history while it is made. Beyond its first megabytes, it goes to a temporary file.</summary>
internal sealed class Recorder : IRecorder
{
    private readonly Lock _order = new();
    private readonly TimeProvider _clock;
    private readonly long _started;
    private readonly OperationBuffer _operations = new();

    public Recorder(TimeProvider clock)
    {
        _clock = clock;
        _started = clock.GetTimestamp();
    }

    /// <summary>How many operations there are by now.</summary>
    public int Count
    {
        get
        {
            lock (_order)
            {
                return _operations.Count;
            }
        }
    }

    public Operation Record(
        int process, OperationType type, string function, OperationValue value, string? error = null,
        bool isCorrupt = false)
    {
        // The clock is read inside, so that times rise as the indexes do.
        lock (_order)
        {
            Operation operation = new(_operations.Count, Now(), process, type, function, value, error)
            {
                IsCorrupt = isCorrupt,
            };
            _operations.Add(operation);
            return operation;
        }
    }

    /// <summary>All that is recorded so far.</summary>
    public History ToHistory()
    {
        lock (_order)
        {
            return new History(_operations.ToList());
        }
    }

    private long Now() => _clock.GetElapsedTime(_started).Ticks * TimeSpan.NanosecondsPerTick;
}
