using System.Globalization;
using Broker.Storage;

namespace Broker.Cli.Commands.Serving;

/// <summary>
/// Measures the heap for <see cref="HeapPressure.OfProcess"/>. Embedded brokers do not run it, because most of their
/// heap may be the application's.
/// </summary>
internal sealed class HeapSampler : IDisposable
{
    /// <summary>Under pressure, collections are spaced so that they trace this many live bytes a second.</summary>
    private const long BytesPerSecond = 32 << 20;

    private static readonly TimeSpan SlowInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan FastInterval = TimeSpan.FromMilliseconds(100);

    private readonly HeapPressure _pressure = HeapPressure.OfProcess;
    private readonly Timer _timer;
    private TimeSpan _interval;
    private TimeSpan _sinceCollection;
    private long _live;

    public HeapSampler()
    {
        _timer = new Timer(_ => Sample());
        Sample();
    }

    /// <summary>The heap limit, or less if memory outside the heap leaves less of the container or host.</summary>
    /// <param name="available">What the process may use in all; 0 if that is unknown.</param>
    public static long LimitOf(long heapLimit, long available, long outsideHeap) =>
        available > 0 ? Math.Clamp(available - Math.Max(0, outsideHeap), heapLimit / 2, heapLimit) : heapLimit;

    /// <summary>Only a collection shows whether growth is garbage, and whether memory has been freed.</summary>
    public static TimeSpan? CollectionInterval(HeapPressure pressure, long used, long live)
    {
        (int possible, int measured) = (pressure.LevelOf(used), pressure.LevelOf(live));
        bool isUrgent = measured > pressure.Level || (possible > measured && used - live > pressure.Limit / 32);
        return possible == 0 ? null : TimeSpan.FromSeconds((double)live / BytesPerSecond / (isUrgent ? 4 : 1));
    }

    public void Dispose() => _timer.Dispose();

    // The fields are the pages that are mapped, resident, and resident but backed by files.
    private static long ReadAnonymousBytes()
    {
        try
        {
            return OperatingSystem.IsLinux() && File.ReadAllText("/proc/self/statm").Split(' ') is { Length: > 2 } pages
                ? (Parse(pages[1]) - Parse(pages[2])) * Environment.SystemPageSize
                : 0;
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException)
        {
            return 0;
        }

        static long Parse(string number) => long.Parse(number, CultureInfo.InvariantCulture);
    }

    private void Sample()
    {
        GCMemoryInfo info = GC.GetGCMemoryInfo();
        (long used, long live) = (GC.GetTotalMemory(forceFullCollection: false), HeapGuard.LiveBytes);
        long limit = LimitOf(
            info.TotalAvailableMemoryBytes,
            info.HighMemoryLoadThresholdBytes,
            ReadAnonymousBytes() - Math.Max(info.TotalCommittedBytes, used));
        _pressure.Sample(limit, used, live, _interval);
        (_sinceCollection, _live) = (live != _live ? TimeSpan.Zero : _sinceCollection + _interval, live);
        if (_sinceCollection >= CollectionInterval(_pressure, used, live))
        {
            _sinceCollection = TimeSpan.Zero;
            GC.Collect(GC.MaxGeneration, GCCollectionMode.Forced, blocking: false);
        }

        _interval = used > limit / 8 * 3 ? FastInterval : SlowInterval;
        _timer.Change(_interval, Timeout.InfiniteTimeSpan);
    }
}
