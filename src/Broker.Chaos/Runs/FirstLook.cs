using System.Diagnostics;
using Broker.Chaos.Checkers;
using Broker.Chaos.Checkers.Logs;
using Broker.Chaos.Histories;

namespace Broker.Chaos.Runs;

/// <summary>
/// Looks at the history while it grows, for what is wrong whatever comes later. It takes a twentieth of the time at
/// most, so that it does not disturb what it looks at.
/// </summary>
internal sealed class FirstLook(Recorder recorder)
{
    private const int Share = 20;

    private static readonly TimeSpan Shortest = TimeSpan.FromSeconds(10);

    private static readonly IChecker[] Checkers =
        [new InconsistentOffsets(), new Duplicate(), new NonmonotonicPoll(), new PollSkip(), new NonmonotonicSend()];

    private int _anomalies;

    public int Anomalies => Volatile.Read(ref _anomalies);

    public async Task RunAsync(CancellationToken until)
    {
        TimeSpan pause = Shortest;
        while (await PassAsync(pause, until))
        {
            long started = Stopwatch.GetTimestamp();
            History history = recorder.ToHistory();
            int found = Checkers.Sum(checker => checker.Check(history).Take(Judge.CountLimit).Count());
            Volatile.Write(ref _anomalies, found);
            TimeSpan spent = Stopwatch.GetElapsedTime(started) * Share;
            pause = spent > Shortest ? spent : Shortest;
        }
    }

    private static async Task<bool> PassAsync(TimeSpan time, CancellationToken until)
    {
        try
        {
            await Task.Delay(time, until);
            return true;
        }
        catch (OperationCanceledException)
        {
            return false;
        }
    }
}
