using System.Diagnostics;

namespace Broker.Chaos.Harness.Failovers;

/// <summary>Something that a client does over and over, and the longest time between two successes.</summary>
/// <param name="name">The client's.</param>
/// <param name="tryAsync">Does it once; false where it was not done.</param>
internal sealed class Gauge(string name, Func<Task<bool>> tryAsync) : IAsyncDisposable
{
    private readonly CancellationTokenSource _end = new();
    private readonly Lock _gate = new();
    private Task _running = Task.CompletedTask;
    private long _last = Stopwatch.GetTimestamp();
    private TimeSpan _longest;
    private int _successes;

    public string Name => name;

    /// <summary>Since it was made.</summary>
    public int Successes => Volatile.Read(ref _successes);

    /// <summary>Since the last <see cref="Reset"/>, what is still going on included.</summary>
    public TimeSpan Longest
    {
        get
        {
            lock (_gate)
            {
                TimeSpan now = Stopwatch.GetElapsedTime(_last);
                return now > _longest ? now : _longest;
            }
        }
    }

    public void Start() => _running = Task.Run(async () =>
    {
        while (!_end.IsCancellationRequested)
        {
            if (await tryAsync())
            {
                Succeed();
            }
            else
            {
                // What fails at once is not to fill the processor.
                await Task.Delay(1);
            }
        }
    });

    /// <summary>Begins to measure anew.</summary>
    public void Reset()
    {
        lock (_gate)
        {
            (_last, _longest) = (Stopwatch.GetTimestamp(), TimeSpan.Zero);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        await _running;
        _end.Dispose();
    }

    private void Succeed()
    {
        lock (_gate)
        {
            TimeSpan gap = Stopwatch.GetElapsedTime(_last);
            _last = Stopwatch.GetTimestamp();
            _longest = gap > _longest ? gap : _longest;
            _successes++;
        }
    }
}
