using System.Numerics;
using Broker.Client.Handling;

namespace Broker.Client.Hosting.Processing;

/// <summary>The results of a handler's latest calls, for the health check. Thread-safe.</summary>
internal sealed class RecentCalls(TimeProvider clock)
{
    private const int StreakThreshold = 5;
    private const int Window = 32;

    private static readonly TimeSpan StreakReportTime = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan ShareReportTime = TimeSpan.FromSeconds(10);

    private readonly Lock _lock = new();
    private FailureStreak _streak;
    private uint _failedBits;
    private long _failedAt;
    private Exception? _lastError;

    /// <param name="error">Null if the call succeeded.</param>
    public void Add(RecordPosition record, Exception? error)
    {
        lock (_lock)
        {
            _failedBits = (_failedBits << 1) | (error is null ? 0u : 1u);
            _streak = error is null ? default : _streak.With(record);
            if (error is not null)
                (_lastError, _failedAt) = (error, clock.GetTimestamp());
        }
    }

    /// <summary>Null unless all calls fail, or at least half of them.</summary>
    public string? Describe()
    {
        lock (_lock)
        {
            TimeSpan age = clock.GetElapsedTime(_failedAt);
            if (_streak.Reaches(StreakThreshold) && age < StreakReportTime)
                return $"the last {_streak.Calls} calls failed: {_lastError!.Message}";
            int failed = BitOperations.PopCount(_failedBits);

            // After an outage, the failures are one run of bits, and the handler has recovered.
            bool isIntermittent = BitOperations.PopCount(_failedBits & ~(_failedBits << 1)) > 1;
            return failed >= Window / 2 && isIntermittent && age < ShareReportTime
                ? $"{failed} of the last {Window} calls failed: {_lastError!.Message}"
                : null;
        }
    }
}
